version: 2
scenario: write-behind-a-crowd-of-puts
about: |
  A slow follower applies one entry in a turn. A put that waits there behind 300 others is late, but the cluster has
  not stalled.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
timeline:
  - {at: 1s, cpu: {member: n3, slow: 2ms}, for: 2s}
  - {at: 2s, calls: {Put: {key: a}, times: 300, at-once: 100}, via: n1}
  - {at: 2060ms, ctl: put color blue, via: n3, expect: ok}
until: 4s
