version: 2
scenario: from-empty
on: sim:etcd
about: |
  A runbook has to create the cluster. No machine has settings or data, and no etcd runs.
members: [n1, n2, n3]
boot: cold
hosts: {unconfigured: true}
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 1s, runbook: begin}
