version: 2
scenario: etcd-backup-reads-replaced-database
on: sim:etcd
about: |
  A follower installs a snapshot just after it has begun a backup. The backup opens the database file again by its name,
  and so joins the meta pages of the old database with the data pages of the new one.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 15}
timeline:
  - {at: 100ms, partition: {isolate: n3}, keep: clients, for: 600ms}
  - {at: 200ms, calls: [{Put: {key: a, value: {bytes: 2000}}, times: 40}], via: n1}
  - {at: 600ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 650ms, link: n1 <-> n3, reset: true}   # drops the messages that the partition has delayed
  - {at: 590ms, pause: {member: n3, in: "bbolt.(*Tx).WriteTo"}, for: 4s}
  - {at: 600ms, ctl: snapshot save backup.db, via: n3}
