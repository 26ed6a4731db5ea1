version: 2
scenario: etcd-etcdctl-cuts-single-quotes
on: sim:etcd
about: |
  etcdctl cuts an argument in single quotes by the number of arguments on its line. A transaction then has another key
  or value than its input, or etcdctl panics.
members: [n1]
apps:
  writer: {tool: etcdctl, instances: 2, commands: txn}
avoid: [odd-comparisons]
until: 4s
