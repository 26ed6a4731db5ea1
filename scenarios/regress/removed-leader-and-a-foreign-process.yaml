version: 2
scenario: removed-leader-and-a-foreign-process
about: |
  The leader removes itself, and the others do not learn that this is committed. Its log is the longest, so only it
  can be elected. At the address of one voter runs a member of another cluster. The removed member took its
  refusals for those of a voter that knows of the removal, and never campaigned.
members: [n1, n2, n3, n4]
flags: {strict-reconfig-check: false}
leader: n1
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 1s, power-off: n4}
  - {at: 2s, start: {member: n4, dir: foreign}}
  - {at: 5s, link: n2 -> n1, delay: 300ms..300ms, for: 2s}
  - {at: 6s, ctl: "member remove ${n1.id}", via: n1, expect: {contains: removed from cluster}}
  - {at: 6.1s, partition: n1 -> n2, for: 4s}
  - {at: 6.1s, partition: n1 -> n3, for: 4s}
  - {at: 6.2s, ctl: put lost 1, via: n1}
  - {at: 20s, ctl: put x 1, via: n2, expect: ok}
until: 22s
settle: none
expect:
  - {at: end, voters: 3, quorum: 2}
