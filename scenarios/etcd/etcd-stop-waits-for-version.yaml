version: 2
scenario: etcd-stop-waits-for-version
on: sim:etcd
about: |
  A leader does not exit after SIGTERM while a follower is paused. It has asked that follower for its version, and
  the request has no timeout.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, pause: n3, for: 25s}
  - {at: 4500ms, stop: n1}
  - {at: 4500ms, exit: n1, within: 20s}
