version: 2
scenario: leader-of-two-removes-itself
about: |
  The leader of a cluster of two removes itself. The other member has the entry, but the message that it is
  committed is lost. It still needs the removed member's vote or its commit index, so the removed member keeps
  running until the other one has applied the removal.
members: [n1, n2]
leader: n1
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 5s, link: n2 -> n1, delay: 300ms..300ms, for: 2s}
  - {at: 6s, ctl: "member remove ${n1.id}", via: n1, expect: {contains: removed from cluster}}
  - {at: 6.15s, partition: n1 -> n2, for: 4s}
  - {at: 15s, ctl: put x 1, via: n2, expect: ok}
  - {exit: n1, within: 10s, expect: {exit: 0}}
until: 25s
expect:
  - {at: end, voters: 1, quorum: 1}
