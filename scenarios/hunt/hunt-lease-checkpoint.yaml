version: 2
scenario: hunt-lease-checkpoint
on: sim:etcd
about: |
  One fault while the leader writes a checkpoint of a lease, which it does every five minutes.
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300, experimental-enable-lease-checkpoint: true}
configuration: random
load: mixed-writes
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 900}}, {Put: {key: leased, lease: 7}}]}
  - {at: 1s, pause: {member: n1, in: "lease.(*lessor).Checkpoint", within: 1s}, for: 1us, as: checkpoint}
  - {at: 1s, clock: {member: n1, forward: 301s}}
  - {at: 1700ms, calls: [{LeaseTimeToLive: {ID: 7, keys: true}, timeout: 1s}, {LeaseKeepAlive: {ID: 7}}, 100ms]}
  - {at: 2s}
nemesis:
  failpoints: {once: 1s..1900ms, chance: 10%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {at: checkpoint}
avoid: known-bugs
audit: one-voter
gc: rare
