version: 2
scenario: forwarded-writes-are-lost
about: |
  A fifth of a follower's messages to the leader are lost. It has to retransmit the writes that it has forwarded, and the
  leader has to append each of them once.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, endpoints: [n2], mix: {put: 1}, rate: 20/s open}
timeline:
  - {at: 1s, link: n2 -> n1, loss: 20%, duplicate: 10%, reorder: 10%}
until: 15s
expect: [{at: end, served: ">= 97%"}]
