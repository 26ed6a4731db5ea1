version: 2
scenario: avoid-role-has-permission-twice
on: sim:etcd
about: Revoke a permission before you grant it again.
members: [n1]
timeline:
  - {at: 0s, ctl: role add app}
  - {ctl: role grant-permission app read a b}
  - {ctl: role grant-permission app readwrite a c}
  - {ctl: role revoke-permission app a c, expect: ok}
  - {ctl: role grant-permission app read a c}
  - {ctl: role get app}
