version: 2
scenario: hunt-local-snapshot
on: sim:etcd
about: |
  One fault while a member takes a snapshot and trims its log.
vary:
  purge:   # an etcd that writes no .snap files lacks --max-snapshots
    eager: {flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 80,
                    experimental-snapshot-catchup-entries: 5, max-snapshots: 1}}
    default: {flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 80,
                      experimental-snapshot-catchup-entries: 5}}
members: 1
flags: ${flags}
optional-flags: [snapshot-catchup-entries]
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, calls: {Put: {key: filler, value: x}, times: 80, at-once: 4, timeout: 1s}}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1300ms, chance: 6%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {after: 1s, when: 'printed(n1, "triggering snapshot")'}
avoid: known-bugs
audit: one-voter
gc: rare
