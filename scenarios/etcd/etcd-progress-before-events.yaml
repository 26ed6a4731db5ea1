version: 2
scenario: etcd-progress-before-events
on: sim:etcd
about: |
  A watch begins at an old revision and asks for its progress at once. The response names the newest
  revision before the events up to it were sent. etcd issue 15220, fixed in 3.4.25 and 3.5.8.
members: [n1]
timeline:
  - at: 0s
    calls:
      - {Put: {key: a, value: x}, times: 5}
      - Watch: {create_request: {key: a, start_revision: 2}}
      - Watch: {progress_request: {}}
      - 1s
