version: 2
scenario: chart-late-start
on: sim:etcd
about: The pods start for the first time, but the first or the last one is late, or the first one is cut off.
pods: {min-replicas: 2}
members: replicas
boot: cold
probe: {put: 1s}
vary:
  pod: [first, last, cut-off]
timeline:
  - {if: pod == first, at: 0s, start: "${all-but-first}"}
  - {if: pod == first, at: 20s, start: etcd-0, as: late}
  - {if: pod == last, at: 0s, start: "${all-but-last}"}
  - {if: pod == last, at: 20s, start: "${last}", as: late}
  - {if: pod == cut-off, at: 0s, partition: etcd-0 <-> other-members, for: 15s}
  - {if: pod == cut-off, at: 0s, start: all}
  - {if: pod == cut-off, at: 14s, as: late}
  - {when: ready(all), within: 1h}
  - {when: joined(all), within: 1m, optional: true}    # a start script has no readiness probe
  - {after: 10s}
reaches:
  - {if: pod != last, at: late, when: not joined(etcd-0)}
  - {if: pod == last, at: late, when: "not joined(${last})"}
  - {after: late, when: "joined(all) and voters == ${replicas}"}
