version: 2
scenario: raft-swarm
about: |
  Each seed picks a few of all faults, membership changes, workloads and flags, and the size of the
  cluster, its faults and its load. It runs on any store, with the faults and changes that its driver offers.
weight: 8
members: 1..5
swarm: consensus
configuration: random
avoid: known-bugs
until: 6s
