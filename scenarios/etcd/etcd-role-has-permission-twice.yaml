version: 2
scenario: etcd-role-has-permission-twice
on: sim:etcd
about: |
  A role keeps its old permission for a range beside the new one, so a right is not taken away. This needs another
  range with the same first key, at which the search for the old permission ends.
members: [n1]
timeline:
  - {at: 0s, ctl: role add app}
  - {ctl: role grant-permission app read a b}
  - {ctl: role grant-permission app readwrite a c}
  - {ctl: role grant-permission app read a c}
  - {ctl: role get app}
