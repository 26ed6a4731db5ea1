version: 2
scenario: raft-removed-members
about: |
  A follower is removed without hearing of it, and returns. The leader then removes itself, and all restart.
members: [n1, n2, n3, n4, n5]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false, pre-vote: false}
load: {clients: 2, mix: {put: 1, get: 1}, keys: 1, rate: 10/s open, timeout: 200ms}
timeline:
  - {at: 0s, partition: [[n4, n5], [n1, n2, n3]], keep: clients, for: 500ms..800ms, as: cut}
  - {at: 10ms, ctl: "member remove ${n5.id} --command-timeout=1s", via: n1}
  - {ctl: "member remove ${n3.id} --command-timeout=1s", via: n1}
  - {at: 1500ms, transfer: n1}
  - {at: 1700ms, ctl: "member remove ${n1.id} --command-timeout=1s", via: n1}
  - {at: 2500ms, power-off: [n2, n4], for: 5ms, as: dark}
reaches:
  - {before: cut.end, when: voters == 3}
  - {at: dark, when: voters == 2}
avoid: known-bugs
until: 3500ms
