version: 2
scenario: ping-lost-in-a-black-hole
about: |
  A large event blocks a watcher's connection, so the response to its ping waits too. The client closes the connection
  without any fault of the server.
members: [n1, n2, n3]
load: {name: watcher, endpoints: n1, hold: watch}
timeline:
  - {at: 1s, link: n1 -> n1, clients: true, larger-than: 1400B, for: 15s}
  - {at: 2s, calls: [{Put: {key: load-1, value: {bytes: 3000}}}], via: n2}
until: 30s
