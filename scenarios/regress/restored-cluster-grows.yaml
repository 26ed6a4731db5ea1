version: 2
scenario: restored-cluster-grows
about: |
  Two members are restored from a backup of three, with the old addresses and the default token, so they have
  the same IDs as before. The third member is added again. Then the restored cluster is itself backed up,
  restored and extended, while a member of the first restored cluster returns with its old disk. A new member
  first receives old entries, which name other logs for the same IDs: it must not refuse these members.
members: {n1: , n2: , n3: }
leader: n1
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: snapshot save first.db, host: vault, via: n3, expect: ok}
  - {at: 3s, power-off: [n1, n2, n3]}
  - {at: 4s, host: vault, ctl: "snapshot restore first.db --name n1 --data-dir n1.first --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer}", expect: ok}
  - {host: vault, ctl: "snapshot restore first.db --name n2 --data-dir n2.first --initial-advertise-peer-urls ${n2.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer}", expect: ok}
  - {at: 5s, start: {member: n1, dir: vault, data: n1.first}, expect: {lost: 0}}
  - {start: {member: n2, dir: vault, data: n2.first}}
  - {at: 14s, ctl: put color green, via: [n1, n2], expect: ok}
  - {at: 15s, ctl: "member add n3 --peer-urls=${n3.peer}", via: n1, expect: ok}
  - {start: {member: n3, dir: empty, flags: {initial-cluster-state: existing}}}
  - {at: 18s, ctl: snapshot save second.db, host: vault, via: n3, expect: ok}
  - {at: 19s, power-off: [n1, n2, n3]}
  - {at: 20s, host: vault, ctl: "snapshot restore second.db --name n1 --data-dir n1.second --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer}", expect: ok}
  - {host: vault, ctl: "snapshot restore second.db --name n2 --data-dir n2.second --initial-advertise-peer-urls ${n2.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer}", expect: ok}
  - {at: 21s, start: {member: n1, dir: vault, data: n1.second}, expect: {lost: 0}}
  - {start: {member: n2, dir: vault, data: n2.second}}
  - {at: 25s, start: n3, expect: {exit: 0, log: [permanently removed, keep this data-dir], within: 5s}}
  - {at: 31s, ctl: put color red, via: [n1, n2], expect: ok}
  - {at: 32s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {start: n4}
  - {at: 38s, ctl: get color, via: n4, expect: {stdout: "color\nred\n"}}
until: 40s
expect:
  - {at: end, voters: 3, keys: {color: red}}
