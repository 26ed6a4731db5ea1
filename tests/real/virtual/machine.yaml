version: 2
scenario: machine
about: One simulated machine without faults, on which a test starts its own servers and clients.
members: []
apps: {test: {}}
timeline:
  - {exit: test, within: 30m, expect: {exit: 0}}
