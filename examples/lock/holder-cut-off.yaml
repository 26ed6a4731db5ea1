version: 1
scenario: holder-cut-off
about: |
  The member that the holder of a lock uses is cut off for longer than the lock's lease. Run it with
  `--on etcd -- examples/lock/unfenced.py`, which fails, and with fenced.py, which passes.
members: [n1, n2, n3]
leader: n2
timeline:
  - {at: 2s, partition: {isolate: n1}, keep: clients, for: 5s}
until: 10s
