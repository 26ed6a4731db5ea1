version: 2
scenario: two-last-voters-removed
about: |
  Two removals both pass their checks while the cluster has two voters, because the second one waits behind a transfer
  of the leadership. The leader must not append it when it has become the only voter.
members: [n1, n2]
leader: n1
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 7s, link: n2 -> n1, delay: 100ms, for: 3s}
  - {at: 8s, ctl: "member remove ${n2.id}", via: [n1], expect: ok}
  - {at: 8020ms, ctl: "move-leader ${n2.id}", via: [n1], optional: true}
  - {at: 8050ms, ctl: "member remove ${n1.id}", via: [n1], expect: {exit: 1}}
  - {at: 8060ms, partition: n1 -> n2, for: 3s}
  - {at: 15s, ctl: put a 1, via: [n1], expect: ok}
