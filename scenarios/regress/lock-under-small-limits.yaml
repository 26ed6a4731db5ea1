version: 2
scenario: lock-under-small-limits
about: |
  A lock makes a transaction with two operations in each branch, and with a lease even if its request has none. Members
  with very small limits refuse that transaction, as those of etcd do. The checker reported both errors as wrong.
members:
  n1: {flags: {max-txn-ops: 1}}
timeline:
  - {at: 1s, calls: {Lock: {name: a}}, expect: {error: too many operations}}
  - {restart: {member: n1, flags: {max-txn-ops: 128, max-request-bytes: 200}}}
  - {after: 3s, calls: {Lock: {name: load-1-mutex2}}, expect: {error: too large}}
