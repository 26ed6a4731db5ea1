version: 2
scenario: etcd-refused-put-applied
on: sim:etcd
about: |
  A put is refused because its lease does not exist, and then that lease is granted. The database stores the lease, but
  not the index of its entry. So the member applies the put again after a crash, and this time it succeeds.
members: [n1]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: x, lease: 7}}, {LeaseGrant: {ID: 7, TTL: 600}}], expect: error}
  - {at: 500ms, crash: n1, for: 10ms}
  - {at: 4s, ctl: get a}
