version: 2
scenario: etcd-calls-need-no-user
on: sim:etcd
about: |
  Authentication is enabled, and a client without a user compacts the history.
members: [n1]
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: auth enable}
  - {after: 300ms, ctl: put a 1 --user root:secret}
  - {calls: [{Compact: {revision: 2}}], optional: true}
