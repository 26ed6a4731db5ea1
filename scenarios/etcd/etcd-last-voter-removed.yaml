version: 2
scenario: etcd-last-voter-removed
on: sim:etcd
about: |
  Without the strict check, a request to remove the only voter is committed. The member panics when it applies the
  entry. 3.4.23 and 3.5.16 do this.
members: [n1]
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: put a 1}
  - {ctl: "member remove ${n1.id}", optional: true}
  - {after: 500ms, ctl: put a 2}
