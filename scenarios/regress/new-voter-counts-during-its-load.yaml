version: 2
scenario: new-voter-counts-during-its-load
about: |
  A second voter is added without being a learner first, so the quorum needs it. Read errors delay the load of its keys.
  It acknowledges entries meanwhile, although its snapshot is older than its addition.
members: [n1]
spares: [n2]
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 1}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 5}, via: n1}
  - {at: 1s, ctl: defrag, via: n1}
  - {at: 2s, ctl: "member add n2 --peer-urls=${n2.peer}", expect: ok}
  - {at: 2100ms, start: n2}
  - {when: snapshot(n2), within: 5s, disk: {member: n2, fail: {op: read, file: snap, count: 5}}}
  - {after: 1s, ctl: put b 1 --command-timeout=1s, via: n1, expect: ok}
until: 12s
