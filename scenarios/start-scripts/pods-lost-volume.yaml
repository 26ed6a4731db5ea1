version: 2
scenario: pods-lost-volume
on: sim:etcd
about: |
  The first or the last pod comes back with an empty volume, after its deletion or the loss of its machine. Meanwhile it
  may be cut off, or crash at the first change of the membership or as soon as its etcd runs.
pods: {}
members: [etcd-0, etcd-1, etcd-2]
leader: etcd-1
probe: {put: 1s}
vary:
  pod: [etcd-0, etcd-2]
  how: [deletion, power-off, cut-off, crash-at-change, crash-at-start]
timeline:
  # Without `for`, this would be a scale-down. The `start` below comes just before its end.
  - {if: how == deletion, at: 3s, stop: "${pod}", for: 10.001s, as: gone}
  - {if: how != deletion, at: 3s, power-off: "${pod}", as: gone}
  - {if: how == cut-off, partition: "${pod} <-> other-members", for: 25s}
  - {after: gone + 10s, start: {member: "${pod}", dir: empty}}
  - {if: how == crash-at-change, when: "voters != 3 or running(${pod})", within: 2m, crash: "${pod}", for: 2s}
  - {if: how == crash-at-start, when: "running(${pod})", within: 2m, crash: "${pod}", for: 2s}
  - {after: 5s}
