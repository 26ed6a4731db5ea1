# GitHub Actions: a campaign with new seeds each night, and a short one with fixed seeds for each pull
# request. Copy to .github/workflows/campaign.yml.
# Your repository needs only a folder `scenarios`. Change the image to one with Quorate installed
# (../Containerfile). Failures are shown beside the line of the scenario. Those whose fingerprint is in
# the file known-failures, one a line (SCENARIO FINGERPRINT), do not fail the job.
name: campaign

on:
  schedule:
    - cron: "17 2 * * *"
  pull_request:
  workflow_dispatch:
    inputs:
      seeds:
        description: Seeds, for instance 1..100
        default: 1..100

permissions:
  contents: read

jobs:
  campaign:
    runs-on: ubuntu-latest
    container: registry.example/quorate:latest
    timeout-minutes: 120
    env:
      SEEDS: ${{ inputs.seeds || github.event_name == 'pull_request' && '1..10' || '' }}
    steps:
      - uses: actions/checkout@v4
      # Yesterday's results, to compare with.
      - uses: actions/cache/restore@v4
        with:
          path: night.db
          key: campaign-${{ github.run_id }}
          restore-keys: campaign-
      - name: Run the campaign
        run: |
          # Without SEEDS, each day has its own 1000 seeds.
          first=$(($(date +%s) / 86400 * 1000))
          touch known-failures
          quorate campaign scenarios --seeds "${SEEDS:-$first..$((first + 999))}" --time 90m \
              --annotate --known known-failures --db night.db --junit night.xml
      - name: Draw the report
        if: ${{ !cancelled() }}
        run: quorate report --campaign --db night.db -o night
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() }}
        with:
          path: night.db
          key: campaign-${{ github.run_id }}
      # The results file has each failed run whole: `quorate replay --db night.db RUN --trace`.
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: campaign
          path: |
            night.db
            night.xml
            night/
