version: 2
scenario: etcd-progress-below-start
on: sim:etcd
about: |
  A watch begins at a future revision and asks for its progress. The response names an older revision,
  from which a client would resume. etcd issue 20221, fixed in 3.4.38 and 3.5.22.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: a, value: x}
      - Watch: {create_request: {key: a, start_revision: 50}}
      - 300ms
      - Watch: {progress_request: {}}
      - 1s
