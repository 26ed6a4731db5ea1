version: 2
scenario: avoid-progress-before-events
on: sim:etcd
about: Request progress only after a watch has caught up.
members: [n1]
timeline:
  - at: 0s
    calls:
      - {Put: {key: a, value: x}, times: 5}
      - Watch: {create_request: {key: a, start_revision: 2}}
      - 500ms
      - Watch: {progress_request: {}}
      - 1s
