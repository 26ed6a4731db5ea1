version: 2
scenario: etcd-old-database-returns
on: sim:etcd
about: |
  A follower installs a snapshot, and loses power before the rename of the new database is durable. Its old database
  returns, in which etcd has stored the snapshot's index when it closed it. So the member lacks the writes in between.
members: [n1, n2, n3]
leader: n1
machines: {file-system: ext4}
boot: quick
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, partition: {isolate: n3}, as: cut}
  - {after: 10ms, calls: {Put: {key: a}, times: 30}, via: n1}
  - {after: 100ms, heal: cut}
  - {link: n3 <-> all, reset: true, for: 1ms}
  - {disk: {member: n3, names: 100%}, for: 1s}
  - {after: 500ms, power-off: n3, for: 100ms}
until: 4s
