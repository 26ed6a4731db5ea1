version: 2
scenario: balancer-dead-endpoint
about: |
  One of three servers crashes. The machine resets its connections, so every client knows at
  once. The balancers of three generations of etcd's client all fail over to another server,
  and at most the requests in flight fail. `balancer-lost-packets.yaml` covers a silent
  failure.
members: [n1, n2, n3]
leader: n2
load:
  - {name: pinned, balancer: pinned, clients: 12, rate: 72/s open}
  - {name: single, balancer: single, clients: 12, rate: 72/s open}
  - {name: round-robin, balancer: round-robin, clients: 12, rate: 72/s open}
timeline:
  - {at: 5s, crash: n1, for: 20s}
until: 30s
expect:
  - {at: end, voters: 3, leader: n2, served: {pinned: ">= 99%", single: ">= 99%", round-robin: ">= 99%"}}
