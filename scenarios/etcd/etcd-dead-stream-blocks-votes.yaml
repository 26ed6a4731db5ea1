version: 2
scenario: etcd-dead-stream-blocks-votes
on: sim:etcd
about: |
  After n2's power failure, n1 keeps reading a dead stream, so n2 sends its messages as HTTP requests, four at
  a time. Four forwarded writes then wait at n1 for a leader, and no vote passes until TCP's keep-alive ends the
  stream after 30 s. 3.4 ends it after 5 s of silence; in 3.5 that timeout has no effect.
members: [n1, n2]
leader: n1
load: [{clients: 8, mix: {put: 1}, rate: 20/s open, endpoints: [n2]}]
probe: {put: 500ms}
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 100ms, power-off: n2, for: 100ms}
  - {at: 2s, partition: n2 -> n1, for: 3s}
until: 14s
settle: none
