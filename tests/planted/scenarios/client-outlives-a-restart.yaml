version: 2
scenario: client-outlives-a-restart
about: |
  All members are down for three seconds. A client that keeps its connections has to dial them again.
members: [n1, n2, n3]
load: {clients: 1, mix: {put: 1}, rate: 2/s open}
timeline:
  - {at: 2s, crash: all, for: 3s}
until: 30s
