version: 2
scenario: etcd-status-panics-removed-member
on: sim:etcd
about: |
  A member panics at a Status request after it has applied its own removal, because it no longer finds its ID. It keeps
  serving for up to a second then, so a monitor that asks for the status can hit this.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 300ms, ctl: "member remove ${n1.id}", via: n1}
  - {calls: {Status: {}}, via: n1, optional: true}
