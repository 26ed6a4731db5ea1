version: 2
scenario: etcd-received-snapshot-lost
on: sim:etcd
about: |
  A follower records a leader's snapshot in its WAL before the name of the snapshot's database is durable. Up to etcd
  3.7, the fsync of a new .snap file also saves that name. To see that the member never starts again after a power
  failure, add {at: 0s, disk: {member: n3, names: 100%}} and {at: 295ms, power-off: {member: n3, op: rename, nth: 2}}.
members: [n1, n2, n3]
leader: n1
machines: {file-system: ext4}
boot: quick
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, partition: {isolate: n3}, for: 300ms}
  - {at: 10ms, calls: {Put: {key: a}, times: 30}, via: n1}
  - {at: 301ms, link: n3 <-> all, reset: true, for: 1ms}
until: 2s
