version: 2
scenario: from-lost-machine
on: sim:etcd
about: |
  A runbook has to replace a member whose machine is gone. Nothing reaches n3 any more, and there is a spare.
members: [n1, n2, n3]
spares: [n4]
leader: n1
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 500ms, ctl: put /config/color blue, expect: ok}
  - {at: 2s, power-off: n3}
  - {at: 10s, runbook: begin}
