version: 2
scenario: from-lost-member
on: sim:etcd
about: |
  A runbook has to replace a member that has lost its data. The machine of n3 is reachable and has its settings,
  but its etcd is down.
members: [n1, n2, n3]
leader: n1
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 500ms, ctl: put /config/color blue, expect: ok}
  - {at: 2s, disk: {member: n3, wipe: true}}
  - {at: 10s, runbook: begin}
