version: 2
scenario: three-sites
about: Three sites without faults. docs/concepts/measurements.md compares the latencies of the simulator with those of real processes.
members: [n1, n2, n3]
sites: {east: [n1], west: [n2], south: [n3]}
round-trip: {east <-> west: 80ms, east <-> south: 120ms, west <-> south: 150ms}
leader: n1
load:
  - {name: east-put, site: east, endpoints: [n1], mix: {put: 1}, rate: 10/s open}
  - {name: west-put, site: west, endpoints: [n2], mix: {put: 1}, rate: 10/s open}
  - {name: west-get, site: west, endpoints: [n2], mix: {get: 1}, rate: 10/s open}
until: 11s
