version: 2
scenario: leader-crash
about: |
  The leader's process is killed under load. The other members elect a new leader within two
  election timeouts. The old leader returns as a follower and catches up.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, mix: {put: 2, get: 2, delete: 1}, rate: 100/s, keys: {count: 10}}
probe: {put: 250ms, get: 250ms}
timeline:
  - {at: 3s, crash: n1, as: crashed}
  - {when: leader != none, within: 4s}
  - {at: 12s, start: n1}
  - {when: applied(n1) > commit(leader) - 100, within: 5s}
until: 20s
expect:
  - {during: crashed + 4s .. 20s, writes: must, linearizable-reads: must}
  - {at: end, voters: 3, roles: {n1: follower}, ops-ok: ">= 500"}
