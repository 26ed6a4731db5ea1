version: 2
scenario: etcd-keys-only-omits-lease
on: sim:etcd
about: |
  A read with `keys_only` reports no lease for a key that has one. etcd issue 22209, since 3.7.0.
members: [n1]
timeline:
  - at: 0s
    calls:
      - LeaseGrant: {ID: 7, TTL: 60}
      - Put: {key: a, value: leased, lease: 7}
      - Range: {key: a, keys_only: true}
