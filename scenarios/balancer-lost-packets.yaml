version: 2
scenario: balancer-lost-packets
about: |
  All packets to and from one of three servers are dropped for 20 s. A client notices it by its own
  keep-alive, after 16 s without a response. Until then `pinned` fails completely for the clients
  that use this server, a third on average, and not at all for the others. `round-robin` sends every
  third request of every client there. Both lose about 22 % of the requests that are sent during the
  fault. `single` leaves the server as soon as a request has timed out, after 5 s, and loses 9 %.
members: [n1, n2, n3]
leader: n2
load:
  - {name: pinned, balancer: pinned, clients: 12, rate: 72/s open}
  - {name: single, balancer: single, clients: 12, rate: 72/s open}
  - {name: round-robin, balancer: round-robin, clients: 12, rate: 72/s open}
timeline:
  - {at: 5s, partition: {isolate: n1}, for: 20s}
until: 30s
expect:
  - {at: end, voters: 3, leader: n2, served: {round-robin: "<= 85%", single: ">= 80%"}}
