version: 2
scenario: slow-commits-are-not-shed
about: |
  A commit takes more than half of the clients' timeout, but the cluster keeps up. Once the window has grown,
  members must accept all writes.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, endpoints: [n1], mix: {put: 1}, values: 4KiB, rate: 20/s open, timeout: 1200ms}
timeline:
  - {at: 2s, link: n1 <-> others, delay: 430ms}
until: 20s
expect: [{at: end, served: ">= 80%"}]
