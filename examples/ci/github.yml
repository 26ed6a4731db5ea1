# GitHub Actions: a campaign with new seeds each night, and a short one with fixed seeds for each pull
# request. Copy to .github/workflows/campaign.yml.
# It runs your directory `scenarios`, and the shipped random faults against the last green build.
# Build Quorate's tarball with `./dev dist`, upload it to a place that the runner can read, and set the
# repository variables QUORATE_URL and QUORATE_SHA256.
# A failure is annotated at its line in the scenario, and a scenario that could not be run gets a warning.
# To accept a failure, add a line "SCENARIO IDENTIFIER" to the file known-failures, with the whole identifier that the
# summary shows. The line "etcd-bugs" accepts all known bugs of your etcd version.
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
    timeout-minutes: 120
    env:
      SEEDS: ${{ inputs.seeds || github.event_name == 'pull_request' && '1..10' || '' }}
    steps:
      - uses: actions/checkout@v7
      - name: Install Quorate and etcd
        env:
          ETCD_VERSION: v3.5.30 # the version that you run
          ETCD_RELEASES: https://github.com/etcd-io/etcd/releases/download
          QUORATE_URL: ${{ vars.QUORATE_URL }}
          QUORATE_SHA256: ${{ vars.QUORATE_SHA256 }}
        run: |
          cd "$RUNNER_TEMP"
          curl -fsSL -o quorate.tar.gz "${QUORATE_URL:?set this repository variable}"
          echo "${QUORATE_SHA256:?set this repository variable}  quorate.tar.gz" | sha256sum --check
          curl -fsSL -o etcd.tar.gz "$ETCD_RELEASES/$ETCD_VERSION/etcd-$ETCD_VERSION-linux-amd64.tar.gz"
          mkdir quorate etcd
          tar -xzf quorate.tar.gz -C quorate --strip-components=1
          tar -xzf etcd.tar.gz -C etcd --strip-components=1
          printf '%s\n' "$PWD/quorate/bin" "$PWD/etcd" >>"$GITHUB_PATH"
      - name: Install gnuplot for the charts
        run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends gnuplot-nox
      # Yesterday's results, whose open failures run first, and the last green build of etcd.
      - uses: actions/cache/restore@v5
        with:
          path: |
            night.db
            baseline/
          key: campaign-${{ github.run_id }}
          restore-keys: campaign-
      - name: Run the campaign
        run: |
          # Without SEEDS, each day has its own 1000 seeds.
          day=$(($(date +%s) / 86400))
          first=$((day * 1000))
          seeds=${SEEDS:-$first..$((first + 999))}
          touch known-failures
          status=0
          quorate campaign scenarios --on sim:etcd --seeds "$seeds" --time 25m \
              --annotate --known known-failures --db night.db --junit night.xml || status=$?
          # Random faults also find etcd's own rare bugs, so the last green build decides what is red.
          # Exit code 1 is a regression, and 125 a failure that could not be decided.
          keep_build() { mkdir -p baseline && cp "$(dirname "$(command -v etcd)")"/etcd* baseline/; }
          if [ ! -x baseline/etcd ]; then
              echo "warning: the cache has no green build, so this one becomes the baseline and inherits all failures"
              keep_build
          fi
          quorate campaign nightly --on sim:etcd --baseline sim:etcd=baseline/etcd --seeds "$seeds" --time 25m \
              --known known-failures --db night.db --junit random.xml || status=$?
          [ "$status" != 0 ] || keep_build
          exit "$status"
      - name: Write the report
        if: ${{ !cancelled() }}
        run: quorate report --campaign --db night.db -o night
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() }}
        with:
          path: |
            night.db
            baseline/
          key: campaign-${{ github.run_id }}
      # The results file has each failed run whole: `quorate replay --db night.db RUN --trace`.
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: campaign
          path: |
            night.db
            night.xml
            random.xml
            quorate-failures/
            night/
