version: 2
scenario: avoid-negative-watch-drops-events
on: sim:etcd
about: Watch from revision 0 instead of -1.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: a, value: x}
      - Watch: {create_request: {key: a, start_revision: 2}}
      - Watch: {create_request: {key: b, start_revision: 0}}
      - 1s
      - Put: {key: a, value: y}
      - 1s
