version: 2
scenario: one-way-partition
about: |
  The leader's links are cut in one direction. If it cannot send, it is replaced. If it cannot receive,
  it still sends heartbeats, which prevent an election, so it must step down by itself (check-quorum).
members: [n1, n2, n3]
vary:
  leader-is:
    mute: {cut: n1 -> other-members}
    deaf: {cut: other-members -> n1}
leader: n1
probe: {put: 500ms, get: 500ms}
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 2s, partition: "${cut}", for: 15s, as: cut}
  - {when: role(n1) != leader, within: 5s}
  - {when: leader != none, within: 5s}
  - {after: cut + 10s, ctl: put x 1, via: [n2, n3], expect: ok}
  - {after: cut.end + 3s, ctl: get x, via: n1, expect: {stdout: "x\n1\n"}}
until: 25s
expect:
  - {during: 0s .. 2s, writes: must}
  - {during: 22s .. 25s, writes: must}
  - {at: end, voters: 3}
