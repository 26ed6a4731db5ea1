version: 2
scenario: etcd-second-voter-waits
on: sim:etcd
about: |
  A cluster of one member adds a voter and starts it at once. The new member first asks the old one whether a downgrade
  is enabled. The response needs a quorum of both, so writes fail until that request has timed out.
members: [n1]
probe: {put: 500ms}
timeline:
  - {at: 1s, ctl: "member add n2 --peer-urls=${n2.peer}", expect: ok}
  - {start: n2}
until: 14s
