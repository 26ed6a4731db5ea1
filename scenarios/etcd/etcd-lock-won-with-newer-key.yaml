version: 2
scenario: etcd-lock-won-with-newer-key
on: sim:etcd
about: |
  The lease of a client that waits for a lock is revoked and granted again, and a second call with it creates its key
  again, now behind a third client. When the holder leaves, both the first call and the third client get the lock.
members: [n1]
boot: quick
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 1, TTL: 60}}, {LeaseGrant: {ID: 2, TTL: 60}}, {LeaseGrant: {ID: 3, TTL: 60}}]}
  - {calls: {Lock: {name: job, lease: 1}}}
  - {at: 500ms, calls: {Lock: {name: job, lease: 2}}}
  - {at: 1s, calls: {LeaseRevoke: {ID: 2}}}
  - {at: 1500ms, calls: {Lock: {name: job, lease: 3}}}
  - {at: 2s, calls: [{LeaseGrant: {ID: 2, TTL: 60}}, {Lock: {name: job, lease: 2}, timeout: 1s}]}
  - {at: 2500ms, calls: {Unlock: {key: job/1}}}
