version: 2
scenario: client-outlives-an-election
about: |
  The leader crashes while a client has requests at a follower, which keeps running and has to keep that connection.
members: [n1, n2, n3]
leader: n1
load: {clients: 1, mix: {put: 1}, rate: 20/s open, endpoints: [n2]}
timeline:
  - {at: 1s, crash: n1, for: 3s}
until: 6s
