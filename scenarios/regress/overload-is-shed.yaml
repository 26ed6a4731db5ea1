version: 2
scenario: overload-is-shed
about: |
  Clients write twice as much as the leader's links carry. Members have to reject the excess at once; otherwise every
  write is committed after its deadline.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, mix: {put: 1}, values: 6KiB, rate: 20/s open}
timeline:
  - {at: 1s, link: n1 -> others, rate: 64KiB/s}
until: 30s
expect: [{at: end, longest-write-outage: "<= 3s", served: ">= 45%"}]
