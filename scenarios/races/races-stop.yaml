version: 2
scenario: races-stop
on: sim:etcd
about: |
  A member gets SIGTERM amid requests, streams, compactions and a defragmentation, and again while it starts.
vary:
  size:
    alone: {members: [n1]}
    three: {members: [n1, n2, n3]}
members: ${members}
leader: n1
flags: {snapshot-count: 10, experimental-compaction-batch-limit: 2, heartbeat-interval: 60, election-timeout: 300}
load:
  - {clients: 4, endpoints: [n1], keys: {count: 4}, rate: 30/s open, timeout: 1s, session: fresh,
     mix: {put: 12, delete: 3, random-txn: 4, random-range: 4, random-compact: 3, random-watch: 2, random-lease: 2,
           random-maintenance: 6, random-gateway: 2}}
timeline:
  - {every: 300ms..1300ms, stop: n1, for: 10ms}
nemesis:
  failpoints: {kinds: pause}
reaches:
  - {at: failpoint}
  - printed(n1, "received signal")
avoid: known-bugs
audit: one-voter
gc: rare
until: 3s
