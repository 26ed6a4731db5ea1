version: 2
scenario: stores-interrupted-transfer
about: |
  Leadership is handed to a member that is down, and then to one that hears nothing. A leader stops accepting writes for
  a transfer, so it has to give both up (Raft dissertation, section 3.10). The driver needs `transfer`.
members: [n1, n2, n3]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 500ms, transfer: n1}
  - {after: 1s, crash: n3, for: 2s, until-recovered: true, as: down}
  - {after: 10ms, ctl: "move-leader ${n3.id} --command-timeout=1s", as: first}
  - {after: down.end + 2s, link: other-members -> n2, hang: true, for: 1500ms, until-recovered: true, as: deaf}
  - {after: 10ms, ctl: "move-leader ${n2.id} --command-timeout=1s", as: second}
  - {after: deaf.end + 2s}
reaches:
  - {at: first, when: leader == n1 and not running(n3)}
  - {at: second, when: leader == n1}
  - {after: second, when: leader != n2 and leader != none}
