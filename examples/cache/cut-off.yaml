version: 2
scenario: cut-off
on: sim:etcd
about: One cache is cut off while the other writes. Run it with --app cache='python3 cache.py'.
members: [n1, n2, n3]
known-stalls: warn
apps:
  cache: {instances: 2, never: ["^STALE", "Traceback"], sometimes: ["^resumed"], finally: "^in sync"}
timeline:
  - {when: 'printed(cache.1, "^in sync")', partition: {isolate: cache.1}, for: 3s}
until: 8s
