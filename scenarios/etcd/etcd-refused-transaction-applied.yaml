version: 2
scenario: etcd-refused-transaction-applied
on: sim:etcd
about: |
  A transaction reads at a compacted revision and puts a key. The member that was asked refuses it, but
  the others skip the read and apply the put, so the members diverge. etcd issue 18667, fixed in 3.7.0.
members: [n1, n2, n3]
timeline:
  - {at: 0s, via: n1, calls: [{Put: {key: a, value: old}, times: 3}, {Compact: {revision: 4}}]}
  - via: n1
    calls:
      - Txn:
          success:
            - request_range: {key: a, revision: 2}
            - request_put: {key: a, value: refused}
    expect: {error: required revision has been compacted}
  - {ctl: get a, via: n1}
  - {ctl: get a, via: n2}
