version: 2
scenario: etcd-lease-shows-keys
on: sim:etcd
about: |
  A user without any role asks for the keys of a lease, and gets their names.
members: [n1]
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: user add ann:secret}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 99}}, {Put: {key: hidden, lease: 7}}]}
  - {ctl: auth enable}
  - {after: 300ms, calls: [{LeaseTimeToLive: {ID: 7, keys: true}, user: "ann:secret"}], optional: true}
