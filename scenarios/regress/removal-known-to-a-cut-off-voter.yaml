version: 2
scenario: removal-known-to-a-cut-off-voter
about: |
  Only the leader knows that a removal is committed, and has told the removed member, which has ended. The other voters
  still count that member. The recovery phase healed three of them, a quorum of the new configuration but not of the old
  one, cut off the rest, and called the run stalled. It has to heal the voter that knows, or one more.
from: {seed: 1}
members: [n1, n2, n3, n4, n5, n6]
leader: n5
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 1s, link: "n1, n2, n4, n6 -> n5", delay: 200ms}
  - {at: 1.9s, crash: n3, for: 1s}
  - {at: 2s, ctl: "member remove ${n3.id}", via: n5}
  - {at: 2.1s, partition: "n5 -> n1, n2, n4, n6"}
  - {at: 2.3s, crash: [n1, n2, n4, n6]}
until: 5s
