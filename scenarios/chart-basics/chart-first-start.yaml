version: 2
scenario: chart-first-start
on: sim:etcd
about: The pods start for the first time. The first one may be killed or deleted before its etcd serves.
pods: {}
members: replicas
boot: cold
probe: {put: 1s}
vary:
  trouble: [none, crash, power-off, deletion]
timeline:
  - {at: 0s, start: all}
  # The simulated disk lets etcd write its first log entry in half that time. An earlier crash can show etcd's bug
  # first-boot-interrupted, which no chart prevents.
  - {if: trouble == crash, when: running(etcd-0), within: 1h, after: 80ms, crash: etcd-0, for: 5s, as: hit}
  - {if: trouble == power-off, when: running(etcd-0), within: 1h, after: 80ms, power-off: etcd-0, for: 15s, as: hit}
  - {if: trouble == deletion, when: running(etcd-0), within: 1h, after: 80ms, stop: etcd-0, for: 5s, as: hit}
  - {when: ready(all), within: 1h}
  - {when: joined(all), within: 1m, optional: true}    # a start script has no readiness probe
  - {after: 10s}
reaches:
  - {if: trouble != none, at: hit, when: running(etcd-0) and not joined(etcd-0)}
  - "joined(all) and voters == ${replicas}"
