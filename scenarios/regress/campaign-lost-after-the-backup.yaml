version: 2
scenario: campaign-lost-after-the-backup
about: |
  A candidate loses its key after a backup was saved, and is told so. The restored cluster has the key again. The
  checker compared the error with that cluster, in which the key was never deleted.
members: [n1]
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 1, TTL: 60}}, {LeaseGrant: {ID: 2, TTL: 60}}, {Campaign: {name: e, lease: 1, value: a}}]}
  - {at: 2s, calls: {Campaign: {name: e, lease: 2, value: b}}, expect: {error: not leader}}
  - {at: 3s, ctl: snapshot save b.db, host: vault, expect: ok}
  - {at: 4s, ctl: del --prefix e/, expect: ok}
  - {at: 5s, power-off: n1}
  - {host: vault, ctl: "snapshot restore b.db --name n1 --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}", expect: ok}
  - {start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: 1}}
until: 10s
