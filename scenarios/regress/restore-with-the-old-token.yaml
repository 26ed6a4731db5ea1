version: 2
scenario: restore-with-the-old-token
about: |
  A backup is restored with the URLs and the token of the lost cluster, so the members and the
  cluster have the same IDs as before. One machine returns with its old disk, under the ID of a
  member of the new cluster that has not been restored yet. Its log is longer and its term higher,
  but it belongs to an earlier cluster epoch, so the new cluster accepts none of its links.
members: {n1: , n2: , n3: }
leader: n3
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: snapshot save b.db, host: vault, via: n1, expect: ok}
  - {at: 3s, ctl: put color red, expect: ok}
  - {at: 4s, transfer: n1, via: n3}
  - {at: 4500ms, transfer: n3, via: n1}
  - {at: 5s, transfer: n1, via: n3}
  - {at: 6s, power-off: [n1, n2, n3]}
  - {at: 7s, host: vault, ctl: "snapshot restore b.db --name n1 --data-dir n1.etcd --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: ok}
  - {host: vault, ctl: "snapshot restore b.db --name n2 --data-dir n2.etcd --initial-advertise-peer-urls ${n2.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}", expect: ok}
  - {at: 8s, start: n3}
  - {at: 9s, start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: 1}}
  - {start: {member: n2, dir: vault, data: n2.etcd}}
  - {at: 16s, ctl: put color green, via: [n1, n2], expect: ok}
  - {at: 26s, ctl: get color, via: [n1, n2], expect: {stdout: "color\ngreen\n"}}
  - {at: 27s, stop: n3}
until: 30s
expect:
  - {at: end, voters: 3, keys: {color: green}}
