version: 2
scenario: etcd-etcdctl-panics-on-comparison
on: sim:etcd
about: |
  etcdctl passes the value of a comparison such as lease("k") = "0" to the client library as a string, and the library
  panics.
members: [n1]
apps:
  writer: {tool: etcdctl, commands: txn}
avoid: [single-quotes]
until: 2s
