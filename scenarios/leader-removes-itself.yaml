version: 2
scenario: leader-removes-itself
about: |
  The leader is asked to remove itself. It does so, transfers leadership, and exits with code 0. The
  other two members continue.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 2s, ctl: "member remove ${n1.id}", via: n1, expect: {contains: removed from cluster}, as: removed}
  - {exit: n1, within: 10s, expect: {exit: 0}, as: gone}
  - {when: leader != none and leader != n1, within: 5s}
  - {at: 15s, ctl: put x 1, via: [n2, n3], expect: ok}
until: 20s
expect:
  - {during: 0s .. removed, writes: must}
  - {during: gone + 5s .. 20s, writes: must}
  - {at: end, voters: 2, quorum: 2}
