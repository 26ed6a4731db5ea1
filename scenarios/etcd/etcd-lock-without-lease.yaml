version: 2
scenario: etcd-lock-without-lease
on: sim:etcd
about: |
  The lease of a client that waits for a lock expires, which deletes its key. When the holder leaves, the
  waiter is told that it has the lock, although others can take it. 3.4.23 does this, 3.5.16 does not.
members: [n1]
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 1, TTL: 60}}, {Lock: {name: job, lease: 1}}], as: held}
  - {calls: [{LeaseGrant: {ID: 2, TTL: 2}}, {Lock: {name: job, lease: 2}}]}
  - {after: held + 3500ms, ctl: get job --prefix}
  - {calls: {LeaseRevoke: {ID: 1}}}
