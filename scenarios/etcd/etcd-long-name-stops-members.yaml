version: 2
scenario: etcd-long-name-stops-members
on: sim:etcd
about: |
  A role whose name is longer than 32 KiB, the limit for keys in bbolt, makes each member exit that applies its
  addition. So does such a user. The entry is committed, so the members exit again after each restart.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {calls: [{RoleAdd: {name: {text: a, bytes: 32769}}}]}
  - {after: 1s}
