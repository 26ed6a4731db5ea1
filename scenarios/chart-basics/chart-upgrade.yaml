version: 2
scenario: chart-upgrade
on: sim:etcd
about: |
  The release is upgraded at its size, as by `helm upgrade --wait`. With a slow start a rolling restart follows, because an
  upgrade that changes nothing replaces no pod.
pods: {slow-start: "${is-slow}"}
members: replicas
probe: {put: 1s}
vary:
  start: {plain: {is-slow: false}, slow-start: {is-slow: true}}
timeline:
  - {at: 3s, upgrade: chart, as: upgraded}
  - {if: start == slow-start, after: 5s, rolling-restart: {member: all, by: stop, down: 2s}}
  - {after: 5s}
reaches:
  - {at: upgraded, when: "voters == ${replicas}"}
  - {if: start == slow-start, after: upgraded + 10s, when: "running(${last}) and not joined(${last})"}
