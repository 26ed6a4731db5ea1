version: 2
scenario: etcd-unknown-alarm-type-panics
on: sim:etcd
about: |
  A request that activates an alarm of an unknown type makes each member panic that applies it.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {calls: [{Alarm: {action: ACTIVATE, alarm: 3}}]}
  - {after: 1s}
