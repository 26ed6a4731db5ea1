version: 2
scenario: avoid-progress-below-start
on: sim:etcd
about: Do not watch from a revision that the member has not reached.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: a, value: x}
      - Watch: {create_request: {key: a, start_revision: 2}}
      - 300ms
      - Watch: {progress_request: {}}
      - 1s
