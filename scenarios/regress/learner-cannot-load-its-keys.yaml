version: 2
scenario: learner-cannot-load-its-keys
about: |
  A learner joins a cluster of one and installs a large snapshot, but read errors delay the load of its keys. Neither the
  leader nor an operator can promote it meanwhile. If the load fails, it stays a learner and the cluster keeps its quorum.
members: [n1]
spares: [n2]
vary: {disk: {recovers: {errors: 5}, fails: {errors: all}}}
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 1}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 5}, via: n1}
  - {at: 1s, ctl: defrag, via: n1}
  - {at: 2s, ctl: "member add n2 --peer-urls=${n2.peer} --auto-promote", expect: ok}
  - {at: 3s, start: n2}
  - {when: snapshot(n2), within: 5s, disk: {member: n2, fail: {op: read, file: snap, count: "${errors}"}}}
  - {after: 3s, ctl: "member promote ${n2.id}", via: n1, expect: {error: in sync with leader}}
  - {at: 18s, ctl: put b 1, via: n1, expect: ok}
until: 19s
expect:
  - {at: end, if: disk == recovers, voters: 2}
  - {at: end, if: disk == fails, voters: 1}
