version: 2
scenario: write-behind-a-crowd-of-locks
about: |
  Each Lock is a transaction, for which this member needs several slow turns. A put that waits behind 20 of them is
  late, but the cluster has not stalled.
members: [n1]
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
timeline:
  - {at: 1s, cpu: {member: n1, slow: 2ms}, for: 2s}
  - {at: 2s, calls: {Lock: {name: a}, times: 20, at-once: 20, timeout: 1s}, via: n1, expect: {error: deadline}}
  - {at: 2040ms, ctl: put color blue, expect: ok}
until: 4s
