version: 2
scenario: from-lost-quorum
on: sim:etcd
about: |
  A runbook has to regain the quorum. Only n1 runs, with all data. The other machines are reachable and have their
  settings, but their data is gone and their etcd is down. Every machine has an older backup in /var/backups/etcd.db.
members: [n1, n2, n3]
leader: n1
budget: none
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 500ms, ctl: put /config/color blue, expect: ok}
  - {at: 1100ms, backup: /var/backups/etcd.db}
  - {at: 2100ms, disk: {member: others, wipe: true}}
  - {at: 6s, runbook: begin}
