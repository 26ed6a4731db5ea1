version: 2
scenario: old-voter-and-a-new-leader
about: |
  Two of three members are restored from a backup, and the third runs with its old data and the same ID. A fourth
  member joins. It connects to the old member while its own log is empty, and has to drop that link when it learns
  of the restore. Otherwise the old member follows it once it leads, and counts for its quorum.
members: [n1, n2, n3]
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: put color blue, expect: ok}
  - {at: 500ms, ctl: snapshot save b.db, host: vault, via: n1, expect: ok}
  - at: 1s
    ctl: >-
      snapshot restore b.db --name=n1 --data-dir=n1.new --initial-advertise-peer-urls=${n1.peer}
      --initial-cluster=n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}
    host: vault
    expect: ok
  - ctl: >-
      snapshot restore b.db --name=n2 --data-dir=n2.new --initial-advertise-peer-urls=${n2.peer}
      --initial-cluster=n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}
    host: vault
    expect: ok
  - {at: 1500ms, power-off: all}
  - {at: 2s, start: {member: n1, dir: vault, data: n1.new}}
  - {at: 2s, start: {member: n2, dir: vault, data: n2.new}}
  - {at: 2s, start: n3}
  - {at: 10s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {start: n4}
  - {at: 14s, ctl: "move-leader ${n4.id}", via: [n1, n2], expect: ok}
  - {at: 16s, ctl: put color green, via: n4, expect: ok}
until: 20s
