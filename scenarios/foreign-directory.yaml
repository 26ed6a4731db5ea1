version: 2
scenario: foreign-directory
about: |
  Members are started with the data directory of another cluster, as when an operator copies the wrong
  directory or attaches a volume to the wrong machine: first a new member, then one that had data of its
  own. Neither disturbs this cluster, and both log that the cluster IDs differ. The new member then joins
  with an empty directory; the other one has lost its data and has to be removed and added again.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms}
timeline:
  - {at: 1s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok}
  - {start: {member: n4, dir: foreign}, for: 4s, expect: {log: [cluster ID mismatch], within: 5s}, as: wrong}
  - {after: wrong.end + 1s, start: {member: n4, dir: empty}}
  - {at: 10200ms, power-off: n3}
  - {start: {member: n3, dir: foreign}, for: 4s, expect: {log: [cluster ID mismatch], within: 5s}, as: swapped}
  - {after: swapped.end + 1s, ctl: "member remove ${n3.id}", expect: ok}
  - {after: 1s, ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok}
  - {start: {member: n3, dir: empty}}
until: 30s
expect:
  - {during: 0s .. 30s, writes: must}
  - {at: end, voters: 4, roles: {n3: follower, n4: follower}}
