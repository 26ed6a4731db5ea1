version: 2
scenario: hunt-empty-database
on: sim:etcd
about: |
  All keys are deleted, and that revision is compacted. Members then hash, defragment and restart a database without
  keys, despite one fault, and compare their hashes.
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300, experimental-compaction-batch-limit: 2,
        experimental-initial-corrupt-check: true, experimental-corrupt-check-time: 500ms}
configuration: random
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}, {Put: {key: a, lease: 7}}, {Put: {key: b}, times: 4}]}
  - {calls: {DeleteRange: {key: a, range_end: z}}}
  - {at: 1s, compact: newest}
  - {after: 200ms, calls: [{HashKV: {}, timeout: 1s}, {Range: {key: a, range_end: z}, timeout: 1s}, {Defragment: {}, timeout: 1s}]}
  - {after: 600ms, crash: follower, for: 50ms}
  - {after: 500ms, calls: [{LeaseRevoke: {ID: 7}, timeout: 1s}, {Put: {key: b}, timeout: 1s}]}
nemesis:
  failpoints: {once: 1s..1300ms, chance: 3%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {after: 1s, when: 'printed(all, "compact tree index")'}
avoid: known-bugs
audit: one-voter
gc: rare
