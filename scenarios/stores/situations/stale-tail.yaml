version: 2
scenario: stores-stale-tail
about: |
  A deposed leader returns with uncommitted entries. Its successor is cut off at about that time, so the quorum needs
  the member whose log has to be truncated. Then all lose power. The driver needs `status`.
members: [n1, n2, n3]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 1s, partition: {isolate: leader}, keep: clients, for: 2s, until-recovered: true, as: old}
  - {after: old.end, link: members <-> members, delay: 20ms..80ms, for: 10ms..1500ms, as: return}
  - {after: return.end, partition: {isolate: leader}, keep: clients, for: 1s, until-recovered: true, as: new}
  - {after: new.end, power-off: all, unsynced: random, for: 10ms..500ms, as: dark}
  - {after: dark.end + 1s}
reaches:
  - {after: old, before: old.end, when: election(n1) or election(n2) or election(n3)}
  - {after: new, before: new.end, when: election(n1) or election(n2) or election(n3)}
