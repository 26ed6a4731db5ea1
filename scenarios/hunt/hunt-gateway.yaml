version: 2
scenario: hunt-gateway
on: sim:etcd
about: |
  Clients use keys, watches, leases and locks through two of etcd's TCP gateways, while these and the members crash,
  pause and are partitioned.
members: 3
flags: {pre-vote: true}
apps:
  gateway: {tool: gateway, instances: 2}
  ctl: {tool: etcdctl, instances: 2, endpoints: gateway}
load:
  - {clients: 3, endpoints: gateway, keys: 4, rate: 20/s open, timeout: 2s,
     mix: {put: 20, get: 10, get-serializable: 5, delete: 4, txn: 8, watch: 2, lease: 2, lock: 2, random-watch: 1}}
  - {name: newcomers, endpoints: gateway, session: fresh, rate: 4/s open, timeout: 1s}
nemesis:
  crash: {mean-every: 3s, for: 10ms..2s, hits: [members, gateway], kinds: [once, loop, call]}
  pause: {mean-every: 8s, for: 100ms..3s}
  partition: {mean-every: 6s, for: 100ms..3s}
until: 7s
avoid: known-bugs
gc: rare
