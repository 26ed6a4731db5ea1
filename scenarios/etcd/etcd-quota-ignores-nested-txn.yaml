version: 2
scenario: etcd-quota-ignores-nested-txn
on: sim:etcd
about: |
  A put that is larger than the quota succeeds inside a nested transaction. Newer releases refuse it, and raise the
  NOSPACE alarm.
members: [n1]
flags: {quota-backend-bytes: 256KiB}
timeline:
  - {at: 0s, ctl: put a small}
  - {calls: [{Txn: {success: [{request_txn: {success: [{request_put: {key: a, value: {bytes: 300000}}}]}}]}}],
     optional: true}
