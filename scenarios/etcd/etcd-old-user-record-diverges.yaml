version: 2
scenario: etcd-old-user-record-diverges
on: sim:etcd
about: |
  A user gets the role root and writes a key. n1 has not committed its database since, finds the old record of the
  user as in etcd-old-password-works, and denies the entry. n2 applies it, so the members diverge.
members: {n1: {flags: {backend-batch-interval: 60s}}, n2: {flags: {backend-batch-limit: 1}}}
leader: n1
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: role add spare, via: n2}
  - {ctl: user add root:secret, via: n2}
  - {ctl: user grant-role root root, via: n2}
  - {ctl: user add zed:old, via: n2}
  - {ctl: auth enable, via: n2}
  - {ctl: user grant-role zed root --user root:secret, via: n2}
  - {ctl: role delete spare --user root:secret, via: n2}
  - {ctl: user add alice:secret --user root:secret, via: n2}
  - {ctl: put a 1 --user zed:old, via: n2}
  - {after: 300ms, ctl: get a --user root:secret, via: n2}
  - {ctl: get a --user root:secret, via: n1}
