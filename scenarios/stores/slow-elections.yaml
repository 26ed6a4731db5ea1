version: 2
scenario: stores-slow-elections
about: |
  Members are cut off and paused while links are about as slow as an election timeout, so that votes and responses
  arrive in a later term. The cases cover stores with short and with long timeouts. It runs on etcd and on any store.
vary:
  delay:
    short: {most: 500ms}
    long: {most: 3s}
members: 3..5
load:
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 10/s, keys: {count: 2}, timeout: 2s}
  - {name: once, clients: 2, mix: {put: 1}, rate: 4/s, keys: {count: 10000}, timeout: 2s}
probe: {put: 1s}
# No fault can aim at a store's candidates, so the timeline causes one election with slow links, and others may follow.
timeline:
  - {at: 0s, partition: {isolate: leader}, for: 3s}
  - {link: members <-> members, delay: "100ms..${most}", for: 5s}
nemesis:
  link: {mean-every: 1200ms, for: 1s..4s, delay: "100ms..${most}"}
  partition: {mean-every: 3s, for: 1s..4s, kinds: isolate, aim: election}
  pause: {mean-every: 5s, for: 1s..3s, aim: election}
  calm: 3s
avoid: known-bugs
until: 15s
