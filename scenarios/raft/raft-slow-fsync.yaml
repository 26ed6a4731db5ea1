version: 2
scenario: raft-slow-fsync
about: |
  The followers have slow disks, and lose power together with or without the leader.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
load: {mix: {put: 1}, rate: 50/s open, endpoints: [n1], timeout: 300ms}
timeline:
  - {at: 0s, disk: {member: [n2, n3], slow: 15ms, drop: 100%}, for: 400ms}
  - {at: 300ms, power-off: [n2, n3], for: 10ms, as: dark}
  - {at: 300ms, partition: {isolate: n1}, for: 800ms}
  - {at: 1400ms, power-off: all, for: 10ms}
reaches:
  - {at: dark, after: 250ms, when: write(n2) or write(n3)}
  - {after: dark, before: 1100ms, when: election(n2) or election(n3)}
until: 1500ms
