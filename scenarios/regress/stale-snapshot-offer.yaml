version: 2
scenario: stale-snapshot-offer
about: |
  A deposed leader's offer of a snapshot arrives after the follower has entered the next term. The follower has no file
  for it, and ignores it.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, link: n1 -> n3, messages: append, loss: 100%, for: 2s}
  - {at: 0s, link: n1 -> n3, messages: snapshot, delay: 3s, for: 10s}
  - {at: 0s, link: n2 -> n3, messages: [append, snapshot], loss: 100%, for: 8s}
  - {at: 100ms, calls: {Put: {key: a, value: x}, times: 20}, via: n1}
  - {at: 1s, ctl: defrag, via: [n1, n2]}
  - {at: 3s, transfer: n2}
until: 15s
