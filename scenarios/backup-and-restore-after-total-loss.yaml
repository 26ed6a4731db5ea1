version: 2
scenario: backup-and-restore-after-total-loss
about: |
  All three members are lost with their disks, and only a backup remains, taken some seconds before.
  Each new member restores it on its own machine, with the same --initial-cluster and
  --initial-cluster-token. The restored cluster has all keys and revisions of the backup. Later
  writes are lost, and the new cluster epoch reports how many. The token differs from the old one,
  so that no member of the old cluster is accepted in the new one.
members: {n1: , n2: , n3: }
leader: n1
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 1s, ctl: put first kept, expect: ok}
  - {at: 5s, ctl: snapshot save backup.db, host: vault, via: n2, expect: {stdout: "Snapshot saved at backup.db\n"}, as: saved}
  - {ctl: snapshot status backup.db -w fields, host: vault, expect: {contains: '"Revision" : '}}
  - {after: saved + 1s, ctl: put second lost, expect: ok}
  - {at: 9s, power-off: [n1, n2, n3], as: lost}
  - {at: 10s, host: vault, ctl: "snapshot restore backup.db --name n1 --data-dir n1.etcd --initial-cluster-token again --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: {stdout: ""}}
  - {host: vault, ctl: "snapshot restore backup.db --name n2 --data-dir n2.etcd --initial-cluster-token again --initial-advertise-peer-urls ${n2.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: ok}
  - {host: vault, ctl: "snapshot restore backup.db --name n3 --data-dir n3.etcd --initial-cluster-token again --initial-advertise-peer-urls ${n3.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: ok}
  - {host: vault, ctl: "snapshot restore backup.db --name n3 --data-dir n3.etcd --initial-advertise-peer-urls ${n3.peer} --initial-cluster n3=${n3.peer}", expect: {error: ['data-dir "n3.etcd" exists', 'data-dir "n3.etcd" not empty'], exit: 1}}
  - {at: 12s, start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: ">= 7"}}
  - {start: {member: n2, dir: vault, data: n2.etcd}}
  - {start: {member: n3, dir: vault, data: n3.etcd}, as: restored}
  - {after: restored + 6s, ctl: get first, expect: {stdout: "first\nkept\n"}}
  - {ctl: get second, expect: {stdout: ""}}
  - {at: 20s, ctl: put third new, expect: ok}
  - {at: 22s, crash: n1}
  - {at: 23s, start: n1}
until: 32s
expect:
  - {during: lost .. restored, writes: cannot}
  - {during: restored + 6s .. 22s, writes: must, linearizable-reads: must}
  - {at: end, voters: 3, quorum: 2, keys: {first: kept, second: , third: new}}
