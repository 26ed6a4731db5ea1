version: 2
scenario: avoid-old-password-works
on: sim:etcd
about: Wait a second before you rely on a changed password.
members: [n1]
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: role add spare}
  - {ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {ctl: user add zed:old}
  - {ctl: user grant-role zed root}
  - {ctl: auth enable}
  - {ctl: user passwd zed --interactive=false --user root:secret, stdin: new}
  - {ctl: role delete spare --user root:secret}
  - {ctl: user add alice:secret --user root:secret}
  - {after: 1s, ctl: put a 1 --user zed:old, expect: {error: authentication failed}}
