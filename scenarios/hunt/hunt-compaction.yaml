version: 2
scenario: hunt-compaction
on: sim:etcd
about: |
  One fault within a compaction of the newest revision or an older one.
vary:
  up-to:
    newest: {revision: newest}
    older: {revision: newest - 3}
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300, experimental-compaction-batch-limit: 4}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, compact: "${revision}"}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1200ms, chance: 8%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {after: 1s, when: 'printed(n1, "compact tree index")'}
avoid: known-bugs
audit: one-voter
gc: rare
