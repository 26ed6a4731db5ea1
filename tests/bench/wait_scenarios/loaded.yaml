version: 2
scenario: loaded
about: Thousands of requests and a failover, which give a long trace and a long history.
members: [n1, n2, n3]
load: {clients: 8, mix: {put: 4, get: 4, delete: 1}, keys: {count: 100}, rate: 250/s open}
timeline:
  - {at: 2s, crash: leader, for: 3s}
  - {at: 7s, pause: follower, for: 1s}
until: 10s
