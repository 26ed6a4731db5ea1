version: 2
scenario: ordinary
about: |
  Is my etcd, with my flags, correct under ordinary faults? Clients use keys, transactions, watches and leases, also
  as Kubernetes does, while members crash, lose power, pause and are partitioned. The scenario sets no flags: give
  yours with --config-file or --flag.
members: 3
load:
  - name: keys
    clients: 4
    mix: {put: 30, get: 25, get-serializable: 5, delete: 5, list: 3, txn: 12, watch: 2, lease: 2, kubernetes: 10}
    keys: {count: 10}
    values: 10B..1KiB
    rate: 20/s open
  - {name: session, hold: lease, ttl: 10s, renew-by: stream}
  - {name: controller, hold: leadership, clients: 2, renew-by: write}
  - {name: cache, hold: watch, require-leader: true}
nemesis:
  crash: {mean-every: 6s, for: 10ms..3s}
  power-off: {mean-every: 6s, for: 10ms..3s}
  pause: {mean-every: 8s, for: 100ms..3s}
  partition: {mean-every: 6s, for: 100ms..4s}
audit: full
until: 12s
