version: 2
scenario: balancer-paused-server
about: |
  The process of one of three servers is paused for 20 s, while its machine keeps the connections
  open and accepts new ones. For clients this is the same as lost packets: only the keep-alive, after
  16 s, or a request that times out shows that the server does not respond. `pinned` and
  `round-robin` lose about 22 % of the requests that are sent during the fault, `single` 9 %.
members: [n1, n2, n3]
leader: n2
load:
  - {name: pinned, balancer: pinned, clients: 12, rate: 72/s open}
  - {name: single, balancer: single, clients: 12, rate: 72/s open}
  - {name: round-robin, balancer: round-robin, clients: 12, rate: 72/s open}
timeline:
  - {at: 5s, pause: n1, for: 20s}
until: 30s
expect:
  - {at: end, voters: 3, leader: n2, served: {round-robin: "<= 85%", single: ">= 80%"}}
