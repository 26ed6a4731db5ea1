version: 2
scenario: hunt-snapshot-transfer
on: sim:etcd
about: |
  One fault while a follower that keeps serving its watchers receives and installs a snapshot.
leader: n1
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 10, experimental-snapshot-catchup-entries: 1,
        initial-election-tick-advance: false}   # else n1 and n2 skip ticks when n3 returns, and may start an election
optional-flags: [snapshot-catchup-entries]
configuration: random
load:
  - mixed-writes
  - {name: cache, hold: watch, endpoints: [n3]}
machines: {tcp-backoff: false}   # the snapshot follows the partition at once
timeline:
  - {at: 0s, partition: {isolate: n3}, keep: clients, for: 1500ms}
  - {at: 50ms, calls: {Put: {key: filler, value: x}, times: 25, at-once: 4, timeout: 1s}, via: n1}
  - {at: 100ms, calls: [{LeaseGrant: {ID: 7, TTL: 60}}, {Put: {key: leased, lease: 7}}, {RoleAdd: {name: late}}], via: n1}
  - {at: 300ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 1480ms, link: n3 <-> all, reset: true, for: 1ms}   # drops the entries that wait in the connection
  - {at: 2500ms}
nemesis:
  failpoints: {once: 1500ms..2200ms, chance: 1%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {after: 1480ms, when: 'printed(n3, "receiving database snapshot")'}
avoid: known-bugs
audit: one-voter
gc: rare
