version: 2
scenario: avoid-keys-only-omits-lease
on: sim:etcd
about: Read without keys_only if you need the lease.
members: [n1]
timeline:
  - at: 0s
    calls:
      - LeaseGrant: {ID: 7, TTL: 60}
      - Put: {key: a, value: leased, lease: 7}
      - Range: {key: a}
