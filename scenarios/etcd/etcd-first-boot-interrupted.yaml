version: 2
scenario: etcd-first-boot-interrupted
on: sim:etcd
about: |
  A new cluster of one member never serves after a crash in its first start. The member has created its log, and has
  not written the entry that makes it a voter. From then on it starts without voters.
members: [n1]
boot: cold
timeline:
  - {at: 0s, crash: {member: n1, in: "wal.(*WAL).Save"}, for: 1s}
  - {at: 100ms, start: n1}
