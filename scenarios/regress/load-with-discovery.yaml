version: 2
scenario: load-with-discovery
about: |
  The discovery service and the first client of `load` had the same address, so that the simulator
  aborted before the run began.
members: [n1, n2, n3]
discovery: 3
load: {rate: 10/s}
until: 5s
