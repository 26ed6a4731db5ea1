version: 2
scenario: cloned-disk-refused
about: |
  A member starts with a copy of another member's disk. It would duplicate that member's identity
  and could cast a second vote for it, so it refuses to start and names the owner of the data. To
  recover, remove the member and add it again with an empty disk.
members: [n1, n2, n3]
leader: n1
probe: {put: 200ms, get: 500ms}
timeline:
  - {at: 2s, power-off: n3}
  - {at: 3s, disk: {member: n3, clone: n2}}
  - {at: 4s, start: n3, expect: {exit: 1, log: ["the data directory is another member's", member remove], within: 5s}}
  - {at: 10s, ctl: "member remove ${n3.id}", expect: ok}
until: 16s
expect:
  - {during: 0s .. 16s, writes: must, linearizable-reads: must}
  - {at: end, voters: 2, quorum: 2}
