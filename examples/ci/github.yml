# GitHub Actions: runs the tests of your quorate.yaml for each pull request, and with new seeds each night.
# Copy to .github/workflows/quorate.yml, and add the steps that build your programs.
# Build Quorate's tarball with `./dev dist`, upload it to a place that the runner can read, and set the repository
# variables QUORATE_URL and QUORATE_SHA256.
name: quorate
on:
  pull_request:
  schedule: [{cron: "17 2 * * *"}]
permissions: {contents: read}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends gnuplot-nox # for the charts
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
      - if: github.event_name == 'pull_request'
        run: quorate test --annotate

      # Only the nights share a results file, which keeps a rare failure open until it is fixed.
      - if: github.event_name == 'schedule'
        uses: actions/cache/restore@v5
        with: {path: night.db, key: "quorate-${{ github.run_id }}", restore-keys: quorate-}
      - if: github.event_name == 'schedule'
        run: |
          day=$(($(date +%s) / 86400))
          trap 'quorate prune night.db --size 50MiB' EXIT
          quorate test --annotate --seeds "${day}000..${day}999" --time 25m --db night.db
      - if: github.event_name == 'schedule' && !cancelled()
        uses: actions/cache/save@v5
        with: {path: night.db, key: "quorate-${{ github.run_id }}"}

      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: quorate
          path: |
            quorate-results/
            quorate-failures/
            night.db
