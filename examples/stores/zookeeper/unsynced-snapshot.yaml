version: 2
scenario: zookeeper-unsynced-snapshot
on: sim:store
about: |
  A new ZooKeeper server cannot start after a power failure, because it has fsynced its transaction log but not its only
  snapshot. Run it with `--env FLUSH=no`.
members: [n1, n2, n3]
timeline:
  - {at: 100ms, power-off: leader, for: 100ms}
until: 2s
