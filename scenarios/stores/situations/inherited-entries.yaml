version: 2
scenario: stores-inherited-entries
about: |
  A leader replicates entries but hears no acknowledgement. On slow links, each successor is then cut off as soon as it
  is elected, while it has entries of earlier terms (figure 8 of the Raft paper). The driver needs `status`.
members: [n1, n2, n3]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
machines: {tcp-backoff: false}   # a deposed leader is back for the next election
timeline:
  - {at: 1s, link: followers -> leader, hang: true, for: 300ms..600ms}
  - {at: 1300ms, partition: {isolate: leader}, keep: clients, for: 2s..5s}
  - {at: 1300ms, link: members <-> members, delay: 60ms..140ms, for: 14s}
  - {when: election(leader), each: true, partition: {isolate: leader}, keep: clients, for: 500ms..1s, as: fall}
reaches:
  - {at: fall, after: 1300ms, when: election(n1) or election(n2) or election(n3)}
until: 16s
