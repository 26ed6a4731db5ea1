version: 2
scenario: writes-under-jitter
about: |
  The delay on the leader's links varies, but they are wide. The leader must not take late acknowledgements for a narrow
  link: with one entry in each round trip, its backlog grows until every write times out.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, mix: {put: 1}, values: 10B..20KiB, rate: 40/s open}
timeline:
  - {at: 1s, link: n1 <-> others, delay: 0ms..480ms}
until: 20s
expect: [{at: end, longest-write-outage: "<= 3s", served: ">= 90%"}]
