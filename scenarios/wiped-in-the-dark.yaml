version: 2
scenario: wiped-in-the-dark
about: |
  A voter restarts with an empty disk and its original flags while it is partitioned, so it cannot learn
  that its cluster already exists. It creates a new WAL. When the partition ends, the others refuse its
  connections, because it has lost its votes and acknowledged entries, and it exits with an error message.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 2s, ctl: put x new, expect: ok, as: acked}
  - {after: acked, power-off: n3}
  - {at: 4s, partition: [[n3], [n1, n2]], as: dark}
  - at: 5s
    start: {member: n3, dir: empty}
    expect: {exit: 1, log: [is gone, member remove, member add], within: 10s}
  - {at: 12s, heal: dark}
  - {at: 20s, ctl: get x, expect: {stdout: "x\nnew\n"}}
until: 30s
expect:
  - {during: 5s .. 30s, writes: must}
  - {at: end, voters: 3, quorum: 2}
