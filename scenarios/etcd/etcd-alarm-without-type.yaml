version: 2
scenario: etcd-alarm-without-type
on: sim:etcd
about: |
  A request activates an alarm that has neither a type nor a member. Its key in the database is empty, so each member
  that applies the request exits. Newer releases ignore it.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {calls: [{Alarm: {action: ACTIVATE}}]}
  - {after: 1s}
