version: 2
scenario: etcd-unknown-alarm-action-panics
on: sim:etcd
about: |
  An Alarm request with an unknown action makes the member that got it panic. Applying it returns neither a response
  nor an error.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {calls: [{Alarm: {action: 3}}]}
  - {after: 1s}
