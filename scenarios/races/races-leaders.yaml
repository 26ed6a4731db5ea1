version: 2
scenario: races-leaders
on: sim:etcd
about: The leader changes often, while clients write at one member and at once read at the others.
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, experimental-enable-lease-checkpoint: true}
load:
  - {clients: 4, keys: {count: 3}, rate: 40/s open, timeout: 2s,
     mix: {put: 8, get: 8, txn: 4, random-everywhere: 4, random-race: 2, random-lease: 3, random-gateway: 1}}
  - {name: cache, hold: watch, require-leader: true}
nemesis:
  membership: {mean-every: 700ms, kinds: transfer}
  partition: {mean-every: 2s, for: 300ms..1s, kinds: isolate}
  failpoints: {for: 2ms..1s, conflicts: 50%}
reaches:
  - {at: failpoint}
  - election(n1) or election(n2) or election(n3)
avoid: known-bugs
audit: one-voter
gc: rare
until: 3s
