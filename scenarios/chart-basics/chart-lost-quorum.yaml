version: 2
scenario: chart-lost-quorum
on: sim:etcd
about: |
  All pods but the last one are down for so long that a liveness probe which needs a quorum kills that one too.
pods: {min-replicas: 2}
members: replicas
probe: {put: 10s}
timeline:
  - {at: 3s, crash: "${all-but-last}", for: 4m, as: outage}
  - {after: outage.end + 5s}
reaches:
  - {after: outage, when: "running(${last}) and not running(etcd-0)"}
