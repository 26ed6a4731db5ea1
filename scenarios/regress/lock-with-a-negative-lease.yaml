version: 2
scenario: lock-with-a-negative-lease
about: |
  The key of a lock ends with the ID of its lease. If a client has chosen a negative ID, etcd writes it with a sign.
members: [n1]
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: -26, TTL: 60}}, {Lock: {name: a, lease: -26}}], expect: ok}
  - {ctl: get a/ --prefix --keys-only, expect: {contains: a/-1a}}
