version: 2
scenario: hunt-auth
on: sim:etcd
about: |
  One fault while users and roles change, and authentication is enabled.
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {at: 1s, calls: [{RoleAdd: {name: app}}, {UserAdd: {name: ann, password: old}}, {UserGrantRole: {user: ann, role: app}}]}
  - {ctl: role grant-permission app readwrite own --command-timeout=1s}
  - {ctl: auth enable --command-timeout=1s}
  - {ctl: put own 1 --user ann:old --command-timeout=1s}
  - {ctl: role revoke-permission app own --user root:secret --command-timeout=1s}
  - {ctl: put own 2 --user ann:old --command-timeout=1s, optional: true}
  - {at: 2s}
nemesis:
  failpoints: {once: 1s..1300ms, chance: 1%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(n1, "created a role")
avoid: known-bugs
audit: one-voter
gc: rare
