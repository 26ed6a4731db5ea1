version: 2
scenario: avoid-refused-transaction-applied
on: sim:etcd
about: Read old revisions outside of transactions that write.
members: [n1, n2, n3]
timeline:
  - {at: 0s, via: n1, calls: [{Put: {key: a, value: old}, times: 3}, {Compact: {revision: 4}}]}
  - via: n1
    calls:
      - Txn: {success: [{request_put: {key: a, value: new}}]}
      - Range: {key: a, revision: 2}
    expect: {error: required revision has been compacted}
  - {ctl: get a, via: n1}
  - {ctl: get a, via: n2}
