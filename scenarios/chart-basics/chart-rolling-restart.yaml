version: 2
scenario: chart-rolling-restart
on: sim:etcd
about: |
  The pods are replaced in turn, as by `kubectl rollout restart`. With a slow start, each etcd has its ports open while it
  still loads its database.
pods: {slow-start: "${is-slow}"}
members: replicas
probe: {put: 1s}
vary:
  start: {plain: {is-slow: false}, slow-start: {is-slow: true}}
timeline:
  - {at: 3s, as: begin}
  - {rolling-restart: {member: all, by: stop, down: 2s}}
  - {after: 5s}
reaches:
  - "not running(${last})"
  - not running(etcd-0)
  - {if: start == slow-start, after: begin + 5s, when: "running(${last}) and not joined(${last})"}
