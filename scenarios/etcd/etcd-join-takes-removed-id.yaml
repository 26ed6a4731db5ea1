version: 2
scenario: etcd-join-takes-removed-id
on: sim:etcd
about: |
  A member is removed and added again at the same address. The new process asks a peer for its ID, and that peer has
  not applied the removal yet. It starts with the removed ID and an empty log, and panics at the next heartbeat.
members: [n1, n2, n3]
leader: n1
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, crash: n3}
  - {at: 100ms, pause: {member: n1, in: "etcdserver.(*EtcdServer).applyConfChange"}, for: 1500ms}
  - {at: 500ms, ctl: "member remove ${n3.id}", via: n2}
  - {ctl: "member add n3 --peer-urls=${n3.peer}", via: n2}
  - {partition: n2 -> n3, for: 2s}
  - {start: {member: n3, dir: empty}}
until: 4s
