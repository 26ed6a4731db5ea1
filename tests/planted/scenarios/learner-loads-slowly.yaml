version: 2
scenario: learner-loads-slowly
about: Read errors delay the load of a new learner's keys. The leader has to wait with its automatic promotion.
members: [n1]
spares: [n2]
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 1}
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 5}, via: n1}
  - {at: 1s, ctl: defrag, via: n1}
  - {at: 2s, ctl: "member add n2 --peer-urls=${n2.peer} --auto-promote"}
  - {at: 3s, start: n2}
  - {when: snapshot(n2), within: 5s, disk: {member: n2, fail: {op: read, file: snap, count: 5}}}
until: 12s
