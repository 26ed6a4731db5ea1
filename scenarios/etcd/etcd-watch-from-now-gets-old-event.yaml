version: 2
scenario: etcd-watch-from-now-gets-old-event
on: sim:etcd
about: |
  A watch without a start revision gets an event at the revision of its creation. The member reads that revision
  after it has registered the watch, so a write can come between the two.
members: [n1]
flags: {backend-batch-limit: 1}
timeline:
  - {at: 0s, disk: {member: n1, slow: 2ms}, for: 1s}
  - {at: 0s, calls: {Put: {key: a, value: x}, times: 60, at-once: 30}}
  - at: 20ms
    calls:
      - {Watch: {create_request: {key: a}}, times: 15}
      - {Watch: {create_request: {key: a}}, times: 15, stream: 2}
      - {Watch: {create_request: {key: a}}, times: 15, stream: 3}
      - 1s
