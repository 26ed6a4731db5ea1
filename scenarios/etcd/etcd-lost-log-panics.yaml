version: 2
scenario: etcd-lost-log-panics
on: sim:etcd
about: |
  A follower starts from an older copy of its directory. The leader's next heartbeat commits an entry that the follower
  had acknowledged and no longer has, which fails an assertion of Raft.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, save-dir: n3, as: old}
  - {at: 100ms, ctl: put a 1}
  - {at: 500ms, crash: n3}
  - {start: {member: n3, dir: old}}
until: 3s
