version: 2
scenario: etcd-snapshot-waits-for-dead-peer
on: sim:etcd
about: |
  A follower gets no entries for 30 s if it loses power while it stores a snapshot. The leader waits for the response to
  its request without a time limit, until TCP's keep-alive ends the connection.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 15}
timeline:
  - {at: 100ms, partition: {isolate: n3}, keep: clients, for: 600ms}
  - {at: 200ms, calls: [{Put: {key: a, value: x}, times: 40}], via: n1}
  - {at: 600ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 650ms, link: n1 <-> n3, reset: true}   # drops the messages that the partition has delayed
  - {at: 600ms, power-off: {member: n3, op: rename, file: .snap.db}, for: 200ms}
