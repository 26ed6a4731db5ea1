version: 2
scenario: wiped-disk-rejoins
about: |
  A voter's disk is replaced by an empty one, and the voter is started again with its old flags. It has
  lost its votes and the entries it acknowledged, so it must not take part as if nothing had happened.
members: [n1, n2, n3]
leader: n1
flags: {logger: zap}
timeline:
  - {at: 2s, partition: [[n1, n3], [n2]], keep: clients, as: lag}     # n2 misses what n1 and n3 commit
  - {at: 3s, ctl: put x new, via: n1, expect: ok, as: acked}
  - {after: acked, power-off: n3}
  - {after: acked, crash: n1}
  - {heal: lag}
  - at: 8s
    start: {member: n3, dir: empty, flags: {initial-cluster-state: existing}}
    expect: {exit: "!= 0", log: [member remove, member add], within: 10s}
  - {at: 20s, ctl: get x, via: n2, expect: {outcome: unknown}}        # n2 alone must not return "old"
  - {at: 26s, start: n1}
  - {at: 32s, ctl: get x, via: [n1, n2], expect: {stdout: "x\nnew\n"}}
until: 36s
expect:
  - {at: end, voters: 3, quorum: 2}
