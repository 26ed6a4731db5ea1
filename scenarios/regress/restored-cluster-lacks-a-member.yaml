version: 2
scenario: restored-cluster-lacks-a-member
about: |
  A cluster had shrunk to one member when it was backed up. It is restored as three, with the old
  addresses and token, so the removed IDs are used again. But the third member is started with an empty
  directory instead of the backup: it reports this and exits. After it was removed and added again, it
  gets the state of the restored cluster, and not that of the backup, in which it was the only voter.
members: {n1: , n2: , n3: }
leader: n3
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 7s, ctl: "member remove ${n1.id}", via: n3, expect: ok}
  - {at: 8s, ctl: "member remove ${n2.id}", via: n3, expect: ok}
  - {at: 9s, ctl: snapshot save b.db, host: vault, via: n3, expect: ok}
  - {at: 10s, power-off: [n3]}
  - {at: 11s, host: vault, ctl: "snapshot restore b.db --name n1 --data-dir n1.etcd --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: ok}
  - {host: vault, ctl: "snapshot restore b.db --name n2 --data-dir n2.etcd --initial-advertise-peer-urls ${n2.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: ok}
  - {at: 12s, start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: 0}}
  - {start: {member: n2, dir: vault, data: n2.etcd}}
  - {at: 20s, ctl: put color green, via: [n1, n2], expect: ok}
  - {at: 21s, start: {member: n3, dir: empty, flags: {initial-cluster-state: existing}}, expect: {exit: 1, log: [snapshot restore, member remove, member add], within: 5s}}
  - {at: 27s, ctl: "member remove ${n3.id}", via: n1, expect: ok}
  - {at: 28s, ctl: "member add n3 --peer-urls=${n3.peer}", via: n1, expect: ok}
  - {start: {member: n3, dir: empty, flags: {initial-cluster-state: existing}}}
  - {at: 36s, ctl: get color, via: n3, expect: {stdout: "color\ngreen\n"}}
until: 40s
expect:
  - {at: end, voters: 3, keys: {color: green}}
