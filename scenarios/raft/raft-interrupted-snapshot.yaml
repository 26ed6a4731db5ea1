version: 2
scenario: raft-interrupted-snapshot
about: |
  A follower with a watcher needs a snapshot. It fails during or after the transfer, or the snapshot is lost.
weight: 2
members: [n1, n2, n3]
leader: n1
machines: {sync: 5ms, tcp-backoff: false}   # the snapshot follows the partition at once
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
load:
  - {mix: {put: 1}, rate: 30/s open, endpoints: [n1], timeout: 300ms}
  - {hold: watch, endpoints: [n3]}
timeline:
  - {at: 50ms, partition: {isolate: n3}, keep: clients, for: 950ms}
  - {at: 500ms, crash: [n1, n2], for: 5ms}   # etcd before 3.5.13 drops entries only at a restart
  - {at: 990ms, link: n3 <-> all, reset: true, for: 1ms}
  - {at: 990ms, link: all -> n3, messages: snapshot, loss: 100%, for: 1ms..300ms}
nemesis:
  optional: true
  power-off: {mean-every: 5s, for: 5ms..100ms, file-ops: 100%, aim: snapshot}
  subsets: true
  calm: 1s
reaches:
  - {after: 990ms, when: 'snapshot(n3) and not running(n3) or printed(all, "failed to send database snapshot")',
     optional: true}
avoid: known-bugs
until: 3s
