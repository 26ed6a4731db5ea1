version: 2
scenario: pods-random
on: sim:etcd
about: Pods are deleted in turn, while random crashes, power failures and network faults hit them.
pods: {domain: etcd.default.svc.cluster.local}
members: [etcd-0, etcd-1, etcd-2]
probe: {put: 1s}
known-stalls: warn
nemesis:
  crash: {mean-every: 25s, for: 1s..10s, kinds: once}
  power-off: {mean-every: 40s, for: 5s..15s}
  partition: {mean-every: 25s, for: 1s..10s}
  link: {mean-every: 25s, for: 2s..10s, loss: 10%, delay: 1ms..1s}
timeline:
  - {at: 5s, restart: {member: etcd-2, by: stop, down: 2s}}
  - {at: 20s, restart: {member: etcd-1, by: stop, down: 2s}}
  - {at: 35s, restart: {member: etcd-0, by: stop, down: 2s}}
until: 50s
