# GitLab CI: a campaign with new seeds each night, and a short one with fixed seeds for each merge
# request. Copy to .gitlab-ci.yml, or include it there, and add a schedule under Build > Pipeline schedules.
# It runs your directory `scenarios`, and the shipped random faults against the last green build.
# Change the image to one with Quorate and etcd (../Containerfile), and use an x86-64 runner.
# A failure is annotated at its line in the scenario, and a scenario that could not be run gets a warning.
# To accept a failure, add a line "SCENARIO IDENTIFIER" to the file known-failures, with the whole identifier that the
# summary shows. The line "etcd-bugs" accepts all known bugs of your etcd version.
campaign:
  image: registry.example/quorate:latest
  timeout: 2h
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
    - if: $CI_PIPELINE_SOURCE == "web"
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables:
        SEEDS: 1..10
  # Yesterday's results, whose open failures run first, and the last green build of etcd.
  cache:
    key: campaign
    when: always
    paths:
      - night.db
      - baseline/
  script:
    - |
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
  after_script:
    - quorate report --campaign --db night.db -o night
  # The results file has each failed run whole: `quorate replay --db night.db RUN --trace`.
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
