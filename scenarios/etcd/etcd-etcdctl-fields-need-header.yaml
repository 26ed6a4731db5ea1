version: 2
scenario: etcd-etcdctl-fields-need-header
on: sim:etcd
about: |
  The client library makes the response to `alarm disarm` itself, without a header. etcdctl panics if it is to print
  that response with --write-out=fields.
members: [n1]
apps:
  operator: {tool: etcdctl, instances: 6, commands: maintenance}
until: 6s
