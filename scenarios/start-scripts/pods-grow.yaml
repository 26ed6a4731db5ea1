version: 2
scenario: pods-grow
on: sim:etcd
about: |
  The StatefulSet grows by two pods, from one or three: in turn, at once, or with a new pod that crashes as soon as its etcd
  runs. The old pods then restart in turn, from the highest ordinal down.
pods: {}
vary:
  from:
    one: {old: [etcd-0], downwards: [etcd-0], new: [etcd-1, etcd-2], first: etcd-1, second: etcd-2}
    three: {old: [etcd-0, etcd-1, etcd-2], downwards: [etcd-2, etcd-1, etcd-0], new: [etcd-3, etcd-4], first: etcd-3,
            second: etcd-4}
  how: [in-turn, at-once, crash]
members: "${old}"
spares: "${new}"
probe: {put: 1s}
timeline:
  - {if: how == at-once, at: 3s, start: "${new}"}
  - {if: how != at-once, at: 3s, start: "${first}"}
  - {if: how == crash, when: "running(${first})", within: 2m, crash: "${first}", for: 2s}
  - {if: how != at-once, when: ready(all), within: 1h}
  - {if: how != at-once, when: "joined(${first})", within: 2m, start: "${second}"}
  - {when: ready(all), within: 1h}
  - {when: "joined(${first}) and joined(${second})", within: 2m, after: 5s}
  - {rolling-restart: {member: "${downwards}", by: stop, down: 2s}}
  - {after: 5s}
