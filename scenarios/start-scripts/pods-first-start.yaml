version: 2
scenario: pods-first-start
on: sim:etcd
about: |
  Three pods start for the first time: together, with one of them late, or with one that is killed, deleted or cut off
  while it starts.
pods: {}
members: [etcd-0, etcd-1, etcd-2]
boot: cold
probe: {put: 1s}
vary:
  trouble: [none, first-is-late, last-is-late, crash, power-off, deletion, partition]
timeline:
  - {if: trouble == partition, at: 0s, partition: etcd-0 <-> other-members, for: 15s}
  - {if: trouble != first-is-late and trouble != last-is-late, at: 0s, start: [etcd-0, etcd-1, etcd-2]}
  - {if: trouble == first-is-late, at: 0s, start: [etcd-1, etcd-2]}
  - {if: trouble == first-is-late, after: 20s, start: etcd-0}
  - {if: trouble == last-is-late, at: 0s, start: [etcd-0, etcd-1]}
  - {if: trouble == last-is-late, after: 20s, start: etcd-2}
  - {if: trouble == crash, when: running(etcd-0), within: 2m, after: 50ms, crash: etcd-0, for: 5s}
  - {if: trouble == power-off, when: running(etcd-0), within: 2m, after: 50ms, power-off: etcd-0, for: 15s}
  - {if: trouble == deletion, when: running(etcd-0), within: 2m, after: 50ms, stop: etcd-0, for: 5s}
  - {if: trouble == partition, at: 15s}
  - {when: ready(all), within: 1h}
  - {after: 10s}
