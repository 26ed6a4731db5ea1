# GitHub Actions, only for people who change etcd: compares your build with a release under random faults each night.
# Copy to .github/workflows/, and add the step that builds your etcd and its tools into bin/. The repository variables
# are those of github.yml.
name: quorate-etcd
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:
permissions: {contents: read}

jobs:
  compare:
    runs-on: ubuntu-latest
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v7
      - name: Install Quorate and the baseline
        env:
          ETCD_VERSION: v3.5.30 # a build that you trust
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
      - uses: actions/cache/restore@v5
        with: {path: night.db, key: "etcd-${{ github.run_id }}", restore-keys: etcd-}
      # The exit code 1 is a regression. 125 means that the comparison is undecided, or has tested too little.
      - run: |
          baseline=$RUNNER_TEMP/etcd/etcd
          if cmp -s bin/etcd "$baseline"; then echo "::error::bin/etcd is the baseline itself"; exit 2; fi
          day=$(($(date +%s) / 86400))
          quorate campaign raft nightly --on sim:etcd=bin/etcd --baseline "sim:etcd=$baseline" --known etcd-bugs \
              --seeds "${day}000..${day}999" --time 25m --brief --db night.db
      - if: ${{ !cancelled() }}
        run: quorate report --campaign --db night.db -o night && quorate prune night.db --size 50MiB
      - if: ${{ !cancelled() }}
        uses: actions/cache/save@v5
        with: {path: night.db, key: "etcd-${{ github.run_id }}"}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: quorate
          path: |
            night/
            quorate-failures/
            night.db
