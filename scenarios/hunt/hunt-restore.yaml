version: 2
scenario: hunt-restore
on: sim:etcd
about: |
  One fault during the first start from a restored backup.
members: [n1]
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load: mixed-writes
timeline:
  - {at: 300ms, calls: [{LeaseGrant: {ID: 7, TTL: 60}}, {Put: {key: leased, lease: 7}}]}
  - {compact: newest - 2}
  - {at: 600ms, ctl: snapshot save backup.db, host: vault, expect: ok}
  - {power-off: n1}
  - {host: vault, expect: ok,
     ctl: "snapshot restore backup.db --name n1 --data-dir n1.etcd --initial-cluster-token again
           --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}"}
  - {at: 1500ms, start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: ">= 0"}}
  - {at: 2500ms}
nemesis:
  failpoints: {once: 1500ms..2s, chance: 0.3%, for: 10ms..500ms}
reaches:
  - {at: failpoint, when: running(n1) and not joined(n1)}
avoid: known-bugs
audit: one-voter
gc: rare
