version: 2
scenario: random-faults
on: sim:etcd
about: The caches of cut-off.yaml under random faults, which hit both them and the members.
members: [n1, n2, n3]
known-stalls: warn
apps:
  cache: {instances: 2, never: ["^STALE", "Traceback"], sometimes: ["^resumed"], finally: "^in sync"}
nemesis:
  crash: {mean-every: 8s, for: 1s..5s}
  pause: {mean-every: 8s, for: 1s..5s}
  partition: {mean-every: 8s, for: 1s..5s}
until: 20s
