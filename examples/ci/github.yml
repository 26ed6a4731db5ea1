# GitHub Actions: a campaign with new seeds each night, and one with fixed seeds for each pull
# request. Copy to .github/workflows/campaign.yml.
# It runs your directory `scenarios`, and compares the shipped random faults with a baseline build of etcd.
# The baseline is pinned: it changes only when you edit REFERENCE_VERSION.
# Build Quorate's tarball with `./dev dist` (for an arm64 runner, with `--arch arm64`), upload it to a place that the
# runner can read, and set the repository variables QUORATE_URL and QUORATE_SHA256.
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
    timeout-minutes: 150
    env:
      SEEDS: ${{ inputs.seeds || github.event_name == 'pull_request' && '1..50' || '' }}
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
          arch=$(uname -m | sed "s/x86_64/amd64/; s/aarch64/arm64/")
          curl -fsSL -o etcd.tar.gz "$ETCD_RELEASES/$ETCD_VERSION/etcd-$ETCD_VERSION-linux-$arch.tar.gz"
          mkdir quorate etcd
          tar -xzf quorate.tar.gz -C quorate --strip-components=1
          tar -xzf etcd.tar.gz -C etcd --strip-components=1
          printf '%s\n' "$PWD/quorate/bin" "$PWD/etcd" >>"$GITHUB_PATH"
      - name: Install the baseline
        env:
          REFERENCE_VERSION: v3.5.30 # a build that you trust, such as the last release
          ETCD_RELEASES: https://github.com/etcd-io/etcd/releases/download
        run: |
          arch=$(uname -m | sed "s/x86_64/amd64/; s/aarch64/arm64/")
          curl -fsSL -o reference.tar.gz "$ETCD_RELEASES/$REFERENCE_VERSION/etcd-$REFERENCE_VERSION-linux-$arch.tar.gz"
          mkdir baseline
          tar -xzf reference.tar.gz -C baseline --strip-components=1
      - name: Install gnuplot for the charts
        run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends gnuplot-nox
      # Earlier results: open failures, and the runs of the baseline. Each branch has its own file, which begins as a
      # copy of the default branch's.
      - uses: actions/cache/restore@v5
        with:
          path: night.db
          key: campaign:${{ github.ref_name }}:${{ github.run_id }}
          restore-keys: |
            campaign:${{ github.ref_name }}:
            campaign:${{ github.event.repository.default_branch }}:
      - name: Run the campaign
        run: |
          # Without SEEDS, each day has its own 1000 seeds.
          day=$(($(date +%s) / 86400))
          first=$((day * 1000))
          seeds=${SEEDS:-$first..$((first + 999))}
          touch known-failures
          status=0
          quorate campaign scenarios --on sim:etcd --seeds "$seeds" --time 25m \
              --brief --annotate --known known-failures --db night.db --junit night.xml || status=$?
          # Random faults also find etcd's own rare bugs, so the baseline decides what is red.
          # Exit code 1 is a regression, and 125 a failure that is not decided yet.
          compared=0
          quorate campaign raft nightly --on sim:etcd --baseline sim:etcd=baseline/etcd --seeds "$seeds" --time 25m \
              --brief --known etcd-bugs --known known-failures --db night.db --junit random.xml || compared=$?
          if [ "$compared" = 125 ]; then
              echo "::warning::The comparison with the baseline is undecided; the summary above lists why."
              compared=0
          fi
          [ "$status" != 0 ] || status=$compared
          exit "$status"
      - name: Write the report, and prune the results
        if: ${{ !cancelled() }}
        run: quorate report --campaign --db night.db -o night && quorate prune night.db --size 50MiB
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() }}
        with:
          path: night.db
          key: campaign:${{ github.ref_name }}:${{ github.run_id }}
      # The results file has the open failures in full: `quorate replay --db night.db RUN --trace`.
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
