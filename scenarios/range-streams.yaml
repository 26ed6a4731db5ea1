version: 2
scenario: range-streams
about: |
  Clients read ranges with RangeStream while keys change, revisions are compacted, and members crash or are cut off.
  Each stream shows one revision, even if it ends early. Other clients request linearizable member lists while the
  membership changes. On etcd, RangeStream needs 3.7.
members: 3
flags: {max-turn-keys: 8}
optional-flags: [max-turn-keys]
load:
  - {clients: 2, mix: {random-stream: 2, random-put: 2, random-lease: 1}, keys: 4, rate: 4/s open}
  - {mix: {member-list: 1}, rate: 4/s open}
nemesis:
  crash: {mean-every: 4s, for: 10ms..1s}
  partition: {mean-every: 3s, for: 100ms..2s}
  membership: {mean-every: 3s}
  calm: 2s
avoid: known-bugs
until: 12s
