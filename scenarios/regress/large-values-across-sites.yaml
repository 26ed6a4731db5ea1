version: 2
scenario: large-values-across-sites
about: |
  A watch needs seconds for a history of large values, because a connection carries little in a long round trip.
  That is no silence.
members: [n1, n2, n3]
sites: {a: [n1], b: [n2], c: [n3]}
round-trip: 100ms
load:
  - {clients: 2, rate: 5/s, values: 200KiB, mix: {put: 5, watch: 1}, timeout: 30s}
until: 13s
