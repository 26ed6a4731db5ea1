version: 2
scenario: raft-voters-restart
about: |
  The voters lose power just after one of them has voted, and return before the old leader.
members: [n1, n2, n3]
leader: n1
machines: {latency: 5ms, sync: 5ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, pre-vote: false}
load: {clients: 2, mix: {put: 1}, rate: 10/s open, timeout: 200ms}
timeline:
  - {at: 100ms, partition: {isolate: n1}, for: 500ms..1s, as: cut}
  - {when: vote(n2), within: 5s, power-off: [n2, n3], for: 1ms..50ms, as: dark}
reaches:
  - {at: dark, when: vote(n2)}
  - {after: dark.end, before: cut.end, when: running(n2) and running(n3)}
until: 2s
