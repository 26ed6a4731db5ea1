version: 2
scenario: raft-drills
about: |
  One member after the other gets a fault, while an operator changes the idle cluster. A second fault may interrupt the
  recovery, which no further request helps. It runs on any store, with the faults and changes that its driver offers.
weight: 14
members: 1..5
swarm: drills
avoid: known-bugs
until: 30s
