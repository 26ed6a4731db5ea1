version: 2
scenario: distant-snapshot
about: |
  A distant follower needs a snapshot of 12 MB. In pieces of at most 1 MiB, one in each round trip, that takes over 5 s.
members: [n1, n2, n3]
sites: {east: [n1, n2], west: [n3]}
round-trip: {east <-> west: 250ms}
leader: n1
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, crash: n3}
  - {via: n1, calls: [{Put: {key: a, value: {bytes: 1000000}}, times: 12}, {Put: {key: b}, times: 12}], expect: ok}
  - {after: 1s, start: n3}
  - {when: joined(n3), within: 5s}
