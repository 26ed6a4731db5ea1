version: 2
scenario: stores-unstarted-voter
about: |
  A voter is added but not started, so every other member may be needed. The leader restarts, and the voter is removed
  while a follower is cut off. The driver needs `add` and `remove`.
members: [n1, n2, n3]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 500ms, ctl: "member add n4 --peer-urls=${n4.peer}"}
  - {after: 500ms, crash: leader, for: 300ms..1s, as: down}
  - {after: down.end, when: leader != none, within: 60s}
  - {after: 1s, partition: {isolate: follower}, keep: clients, for: 300ms..1s, as: cut}
  - {ctl: "member remove ${n4.id}"}
  - {after: 2s, partition: {isolate: leader}, for: 1s, until-recovered: true, as: last}
  - {after: last.end}
reaches:
  # Some stores let a new member catch up before it votes.
  - {after: down, before: cut, when: voters == 4 and (election(n1) or election(n2) or election(n3)), optional: true}
  - {after: cut, when: voters == 3}
