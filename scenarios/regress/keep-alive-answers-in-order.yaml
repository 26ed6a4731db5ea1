version: 2
scenario: keep-alive-answers-in-order
about: |
  Clients renew several leases on one stream, through followers whose links to the leader reorder messages.
  The responses must come in the order of the requests, as in etcd.
members: [n1, n2, n3]
leader: n1
load: {mix: {random-lease: 1}, rate: 30/s open, endpoints: [n2, n3]}
timeline:
  - {at: 0s, link: leader <-> others, delay: 1ms..20ms, reorder: 50%}
until: 4s
