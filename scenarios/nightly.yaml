version: 2
scenario: nightly
about: |
  Random fault injection of every kind: crashes, power failures, partitions, network and disk faults, membership
  changes, forced and restored clusters. Each seed picks a random subset of the workloads and faults. Use it in
  campaigns with many seeds.
members: 1..7
swarm: {wide: 1, medium: 80, narrow: 70, calm: 25, storm: 95, long: 24, recovery: 30}
flags: {max-learners: 3, bcrypt-cost: 4}
optional-flags: [max-learners]
load:
  - clients: 4
    mix: {put: 30, get: 30, get-serializable: 10, delete: 5, list: 3, clear: 1, txn: 10, watch: 5}
    keys: {count: 10}
    values: 10B..1KiB
    rate: 100/s open
  - clients: 5
    mix: {lock: 2, lease: 1}
    keys: {count: 2}
    rate: 20/s
  - clients: 3
    mix: {random-range: 25, random-put: 15, random-delete: 4, random-txn: 25, random-compact: 1, random-watch: 4, random-lease: 4,
          random-lock: 2, random-election: 2, random-users: 1, random-maintenance: 2, kubernetes: 10}
    keys: {count: 6}
    values: 10B..100B
    rate: 40/s open
  - mix: {random-auth: 2, random-alarm: 1, random-bulk: 1, random-txn: 7}
    keys: {count: 4}
    rate: 1/s
  - {mix: all, keys: 4, rate: 1/s}
  - {hold: lease, ttl: 2s}
  - {hold: leadership, clients: 2, ttl: 3s}
  - {hold: watch, require-leader: true}
nemesis:
  crash: {mean-every: 3s, for: 10ms..4s,
          aim: &events [election, campaign, vote, write, commit, change, snapshot, truncate, start, request, command, overlap]}
  power-off: {mean-every: 4s, for: 10ms..4s, aim: *events}
  pause: {mean-every: 4s, for: 100ms..5s, aim: [election, write, commit, read, request, command]}
  partition: {mean-every: 4s, for: 100ms..6s, aim: [election, campaign, vote, write, commit, change, snapshot, read, request, command, overlap]}
  link: {mean-every: 6s, for: 1s..8s, loss: 20%, delay: 0ms..80ms, duplicate: 30%, reorder: 20%, reset: 0.1%, hang: true, clients: true}
  disk: {mean-every: 4s, for: 200ms..4s, aim: *events}
  clock: {mean-every: 8s, for: 1s..8s, offset: 10m, drift: 500ppm, jump: 10s, forward: 3s}
  cpu: {mean-every: 8s, for: 1s..8s, slow: 20ms}
  membership: {mean-every: 3s, aim: [election, change, snapshot, start, command]}
  commands: {mean-every: 3s, for: 100ms..2s, aim: [election, change, snapshot, start, request]}
  recovery: {mean-every: 4s, aim: [change, snapshot, request]}
configuration: random
avoid: known-bugs
audit: full
gc: rare
until: 20s
