version: 2
scenario: avoid-watch-misses-delete
on: sim:etcd
about: Compact only below the revisions from which clients still watch.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: a, value: x}
      - DeleteRange: {key: a}
      - Put: {key: a, value: y}
      - Compact: {revision: 2, physical: true}
      - Watch: {create_request: {key: a, start_revision: 3}}
      - 1s
