version: 2
scenario: etcd-old-password-works
on: sim:etcd
about: |
  After a change of a password, the old one works again and the new one does not, until the next commit of the
  database. A lookup in the buffer of recent writes reads one slot beyond its end, which still has the old
  record of the user. 3.5 does this; 3.4 does not look up users there.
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
  - {ctl: put a 1 --user zed:old, optional: true}
