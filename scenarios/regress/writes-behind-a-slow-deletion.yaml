version: 2
scenario: writes-behind-a-slow-deletion
about: |
  A slow CPU makes the leader need several seconds for a deletion. The writes that wait behind it are late, but the
  cluster has not stalled.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
load: {mix: {put: 1}, keys: {count: 3}, rate: 5/s open}
timeline:
  - {at: 0s, repeat: {times: 100, steps: [{ctl: "put d${round} x"}]}}
  - {at: 3s, cpu: {member: n1, slow: 40ms}, for: 5s}
  - {at: 3s, ctl: del d --prefix, expect: {stdout: "100\n"}}
until: 9s
