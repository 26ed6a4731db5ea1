version: 2
scenario: etcd-removed-member-panics
on: sim:etcd
about: |
  A removed member panics at a serializable read, because it closes its database while it still accepts requests.
  Without the pause, this hits the reads that wait for its last commit.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 300ms, ctl: "member remove ${n3.id}", via: n1}
  - {at: 300ms, pause: {member: n3, in: os.Exit}, for: 100ms}
  - {calls: {Range: {key: a, serializable: true}}, via: n3}
