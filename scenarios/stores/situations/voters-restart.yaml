version: 2
scenario: stores-voters-restart
about: |
  While the leader is cut off, the others elect a successor on slow links. Its voters lose power just after that, and
  return at once. They must remember their terms and votes. The driver needs `status`.
members: [n1, n2, n3]
load: {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 1s, link: members <-> members, delay: 20ms..120ms, for: 10s}
  - {at: 1s, partition: {isolate: leader}, keep: clients, for: 12s, as: cut}
  - {when: election(leader), each: true, power-off: others, unsynced: random, for: 1ms..50ms, as: dark}
reaches:
  - {at: dark, when: election(leader)}
until: 13s
