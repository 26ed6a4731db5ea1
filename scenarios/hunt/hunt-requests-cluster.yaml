version: 2
scenario: hunt-requests-cluster
about: |
  The requests of hunt-requests go to a leader, a follower, a learner and a member without a quorum. That member then
  catches up from a snapshot, and all members crash and replay their WAL. They must start and agree.
leader: n1
members: [n1, n2, n3]
learners: [n4]
flags: {heartbeat-interval: 100, election-timeout: 500, bcrypt-cost: 4, enable-v2: true, backend-batch-interval: 1s,
        snapshot-count: 10, experimental-snapshot-catchup-entries: 1, max-learners: 2}
optional-flags: [snapshot-catchup-entries, enable-v2, max-learners]
load: {mix: {random-edges: 1}, timeout: 300ms, endpoints: [n1, n2, n3, n4]}
timeline:
  - {at: 500ms, partition: {isolate: n3}, keep: clients, for: 4500ms}
  - {at: 3500ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 5001ms, link: n3 <-> all, reset: true, for: 1ms}   # drops the entries that wait in the connection
  - {at: 9s, crash: all, for: 10ms}
  - {at: 12s}
reaches:
  - {before: 9s, when: 'printed(n3, "applied snapshot")', optional: if-hidden}
  - {after: 9s, when: election(n1) or election(n2) or election(n3)}
avoid: known-bugs
audit: one-voter
gc: rare
