version: 2
scenario: publication-lost-on-its-way
about: |
  A restarted follower forwards the entry with its client URLs to the leader, and a fault drops that message. The follower
  has to propose it again before its request timeout, or it serves no client for seven seconds.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, link: n3 -> n1, messages: proposal, loss: 100%, for: 1s}
  - {at: 0s, crash: n3, for: 100ms}
  - {at: 3s, ctl: "--command-timeout=1s put color blue", via: n3, expect: ok}
until: 5s
