version: 2
scenario: pods-shrink
on: sim:etcd
about: |
  The StatefulSet shrinks by two pods, to one or three: in turn or at once. The other pods then restart in turn, or it grows
  again, and the new pods find the volumes of the old ones.
pods: {}
vary:
  to:
    one: {all: [etcd-0, etcd-1, etcd-2], kept: [etcd-0], first: etcd-2, second: etcd-1}
    three: {all: [etcd-0, etcd-1, etcd-2, etcd-3, etcd-4], kept: [etcd-2, etcd-1, etcd-0], first: etcd-4, second: etcd-3}
  how: [in-turn, at-once, and-back]
members: "${all}"
probe: {put: 1s}
timeline:
  - {if: how == at-once, at: 3s, stop: ["${first}", "${second}"]}
  - {if: how != at-once, at: 3s, stop: "${first}"}
  - {if: how != at-once, when: ready(all), within: 1h, stop: "${second}"}
  - {when: ready(all), within: 1h}
  - {if: how != and-back, after: 10s, rolling-restart: {member: "${kept}", by: stop, down: 2s}}
  - {if: how == and-back, after: 10s, start: "${second}"}
  - {if: how == and-back, when: ready(all), within: 1h}
  - {if: how == and-back, when: "joined(${second})", within: 2m, start: "${first}"}
  - {after: 10s}
