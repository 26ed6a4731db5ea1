version: 2
scenario: etcd-stale-unix-socket
on: sim:etcd
about: |
  A member that also listens on a Unix socket crashes. The file of the socket stays, and etcd cannot bind it again.
members: [n1]
configuration: [unix-socket]
timeline:
  - {at: 0s, ctl: put a 1}
  - {crash: n1, for: 100ms}
  - {at: 1s}
settle: none
