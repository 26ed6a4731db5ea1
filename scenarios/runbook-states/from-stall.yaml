version: 2
scenario: from-stall
on: sim:etcd
about: |
  A runbook has to end the two-member stall. The only member n1 has added n2 as a voter, which has no settings and
  has never started.
members: [n1]
spares: [n2]
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 500ms, ctl: put /config/color blue, expect: ok}
  - {at: 2100ms, ctl: "member add n2 --peer-urls=${n2.peer}", expect: ok}
  - {at: 6s, runbook: begin}
