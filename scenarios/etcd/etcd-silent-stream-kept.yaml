version: 2
scenario: etcd-silent-stream-kept
on: sim:etcd
about: |
  n3 is cut off for 15 s. etcd 3.4 gives up its silent streams after 5 s, and dials again. Since 3.5 that timeout has no
  effect, so n3 waits for TCP's next retransmission, about 11 s after the partition has healed.
members: [n1, n2, n3]
leader: n1
load: {mix: {get: 1}, rate: 1/s open, endpoints: [n3], timeout: 1s}
timeline:
  - {at: 1s, partition: {isolate: n3}, keep: clients, for: 15s}
until: 30s
