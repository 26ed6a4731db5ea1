version: 2
scenario: learner-loads-a-later-snapshot
about: |
  A learner has over nine tenths of the log, but the leader has compacted the rest. The leader refuses to promote it
  until it has received a snapshot and loaded the keys, which read errors delay.
members: [n1]
learners: [n2]
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 1}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 100, at-once: 50}, via: n1}
  - {at: 1s, crash: n2, for: 2s}
  - {at: 1s, calls: {Put: {key: a}, times: 4}, via: n1}
  - {at: 2s, ctl: defrag, via: n1}
  - {at: 2500ms, ctl: "member promote ${n2.id}", via: n1, expect: {error: in sync with leader}}
  - {when: snapshot(n2), within: 5s, disk: {member: n2, fail: {op: read, file: snap, count: 3}}}
  - {after: 1s, ctl: "member promote ${n2.id}", via: n1, expect: {error: in sync with leader}}
  - {at: 9s, ctl: "member promote ${n2.id}", via: n1, expect: ok}
until: 10s
