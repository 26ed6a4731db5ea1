version: 2
scenario: balancer-isolated-member
about: |
  One of three members is partitioned from the other two for 20 s, but clients reach it. It accepts
  their requests, which time out, and it responds to keep-alives, so its connections look healthy. With
  `pinned`, the clients that use it, a third on average, are without service until the partition ends.
  `round-robin`, the balancer of etcd 3.4 and later, keeps sending it every third request of every
  client: each client is served, and each has errors. Both lose a quarter of the requests that are sent
  during the fault. Only `single` reacts to failed requests: it leaves the member after the first
  request that times out, and loses 9 %.
members: [n1, n2, n3]
leader: n2
load:
  - {name: pinned, balancer: pinned, clients: 12, rate: 72/s open}
  - {name: single, balancer: single, clients: 12, rate: 72/s open}
  - {name: round-robin, balancer: round-robin, clients: 12, rate: 72/s open}
timeline:
  - {at: 5s, partition: {isolate: n1}, keep: clients, for: 20s}
until: 30s
expect:
  - {at: end, voters: 3, leader: n2, served: {round-robin: "<= 85%", single: ">= 80%"}}
