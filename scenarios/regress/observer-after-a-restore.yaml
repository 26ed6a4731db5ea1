version: 2
scenario: observer-after-a-restore
about: |
  An observer of an election gets nothing, because the restored cluster lacks the key of the leader. The checker must
  not expect that key, which only the earlier cluster epoch had.
members: {n1: }
timeline:
  - {at: 1s, ctl: snapshot save b.db, host: vault, expect: ok}
  - {at: 1500ms, ctl: elect e p}
  - {at: 2s, power-off: n1}
  - {at: 3s, host: vault, ctl: "snapshot restore b.db --name n1 --data-dir n1.etcd --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}", expect: ok}
  - {start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: "<= 10"}}
  - {at: 15s, ctl: elect -l e}
until: 40s
