version: 2
scenario: copy-of-a-later-member
about: |
  A new member starts with a copy of the directory of a member that was itself added later. It would be
  that member a second time, so it refuses to start: whether the member list is in the log or in a snapshot.
members: [n1, n2, n3]
leader: n1
vary:
  list:
    log: {count: 100000}
    snapshot: {count: 10}
flags: {logger: zap, snapshot-count: "${count}", experimental-snapshot-catchup-entries: 5, wal-segment-bytes: 4096}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
probe: {put: 50ms}
timeline:
  - {at: 1s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok}
  - {start: n4}
  - {at: 10s, ctl: "member add n5 --peer-urls=${n5.peer}", expect: ok}
  - start: {member: n5, dir: n4}
    expect: {exit: 1, log: ["the data directory is another member's"], within: 5s}
  - {at: 12s, start: {member: n5, dir: empty}}
until: 20s
expect:
  - {at: end, voters: 5}
  - {during: 14s .. 20s, writes: must}
