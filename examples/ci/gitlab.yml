# GitLab CI: a campaign with new seeds each night, and one with fixed seeds for each merge
# request. Copy to .gitlab-ci.yml, or include it there, and add a schedule under Build > Pipeline schedules.
# It runs your directory `scenarios`, and compares the shipped random faults with a baseline build of etcd.
# The baseline is pinned: it changes only when you edit REFERENCE_VERSION.
# Change the image to one with Quorate and etcd (../Containerfile) and with curl. Use runners of one architecture.
# A failure is annotated at its line in the scenario, and a scenario that could not be run gets a warning.
# To accept a failure, add a line "SCENARIO IDENTIFIER" to the file known-failures, with the whole identifier that the
# summary shows. The line "etcd-bugs" accepts all known bugs of your etcd version.
campaign:
  image: registry.example/quorate:latest
  timeout: 150m
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
    - if: $CI_PIPELINE_SOURCE == "web"
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables:
        SEEDS: 1..50
  variables:
    REFERENCE_VERSION: v3.5.30 # a build that you trust, such as the last release
    ETCD_RELEASES: https://github.com/etcd-io/etcd/releases/download
  # An undecided comparison is a warning.
  allow_failure:
    exit_codes: 125
  # Earlier results: open failures, and the runs of the baseline. Each branch has its own file, which begins as a copy
  # of the default branch's.
  cache:
    key: campaign-$CI_COMMIT_REF_SLUG
    fallback_keys: [campaign-$CI_DEFAULT_BRANCH]
    when: always
    paths:
      - night.db
  before_script:
    - |
      arch=$(uname -m | sed "s/x86_64/amd64/; s/aarch64/arm64/")
      curl -fsSL -o reference.tar.gz "$ETCD_RELEASES/$REFERENCE_VERSION/etcd-$REFERENCE_VERSION-linux-$arch.tar.gz"
      mkdir baseline
      tar -xzf reference.tar.gz -C baseline --strip-components=1
  script:
    - |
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
      [ "$status" != 0 ] || status=$compared
      exit "$status"
  after_script:
    - quorate report --campaign --db night.db -o night
    - quorate prune night.db --size 50MiB
  # The results file has the open failures in full: `quorate replay --db night.db RUN --trace`.
  artifacts:
    when: always
    expire_in: 2 weeks
    paths:
      - night.db
      - night/
      - quorate-failures/
    reports:
      junit: [night.xml, random.xml]
      codequality: gl-code-quality-report.json
