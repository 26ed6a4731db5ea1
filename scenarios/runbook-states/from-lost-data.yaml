version: 2
scenario: from-lost-data
on: sim:etcd
about: |
  A runbook has to restore the cluster. All machines are reachable and have their settings, but their data is gone and
  their etcd is down. Every machine, and that of the operator, has a backup in /var/backups/etcd.db.
members: [n1, n2, n3]
leader: n1
budget: none
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 500ms, ctl: put /config/color blue, expect: ok}
  - {at: 1100ms, backup: /var/backups/etcd.db}
  - {at: 2100ms, disk: {member: all, wipe: true}}
  - {at: 3s, runbook: begin}
