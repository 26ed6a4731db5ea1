version: 2
scenario: avoid-no-leader-with-quorum
on: sim:etcd
about: Set --pre-vote=true.
members: {n1: , n2: , n3: {flags: {election-timeout: 400, heartbeat-interval: 40}}}
leader: n1
flags: {pre-vote: true}
probe: {put: 500ms}
timeline:
  - {at: 500ms, partition: n1 -> n3}
  - {ctl: put a 1, via: n1}
  - {power-off: n1}
until: 16s
settle: none
