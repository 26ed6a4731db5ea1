version: 2
scenario: nomad-unsynced-node-id
on: sim:store
about: |
  A new Nomad server cannot start after a power failure, because it has fsynced its Raft log but not its node ID. Run it
  with `--env FLUSH=no`.
members: [n1]
timeline:
  - {at: 1s, power-off: n1, for: 100ms}
until: 3s
