version: 2
scenario: removal-beside-a-crash
about: |
  One of three voters has crashed, and the operator removes another. The strict reconfiguration check has to refuse
  that, because the two that would remain have no quorum.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 1s, crash: n3}
  - {at: 2s, ctl: "member remove ${n2.id}", via: n1, optional: true}
until: 5s
