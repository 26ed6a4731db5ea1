version: 2
scenario: replace-remove-first
about: |
  A failed member is replaced in the right order: remove it, add the new member, start the new
  member. Each step has a quorum, so writes never stop.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, mix: {put: 1, get: 3}, rate: 100/s}
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 2s, power-off: n3}
  - {at: 9s, ctl: "member remove ${n3.id}", expect: ok, as: removed}
  - {at: 11s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok, as: added}
  - {after: added + 2s, start: n4, as: started}
  - {when: applied(n4) > commit(leader) - 10, within: 5s}
until: 25s
expect:
  - {during: 7s .. 25s, writes: must, linearizable-reads: must}
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 300"}
