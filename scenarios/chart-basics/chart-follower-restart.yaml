version: 2
scenario: chart-follower-restart
on: sim:etcd
about: |
  The last pod is deleted: alone, with all other followers, while it is cut off or has a slow link, or while the leader's
  pod is down.
pods: {min-replicas: 2}
members: replicas
leader: etcd-0
probe: {put: 1s}
vary:
  how: [alone, all, cut-off, slow-link, leader-down]
timeline:
  - {at: 3s}
  - {if: how == cut-off, partition: "${last} <-> other-members", for: 20s, as: fault}
  - {if: how == slow-link, link: "${last} <-> other-members", delay: 1s, for: 20s, as: fault}
  - {if: how == leader-down, crash: etcd-0, for: 20s, as: fault}
  - {if: how != all, restart: {member: "${last}", by: stop, down: 2s}, as: hit}
  - {if: how == all, restart: {member: "${all-but-first}", by: stop, down: 2s}, as: hit}
  - {after: 5s}
reaches:
  - {if: how != leader-down, at: hit, when: leader == etcd-0}
  - {if: how == leader-down, at: hit, when: not running(etcd-0)}
  - {if: how == cut-off or how == slow-link, at: fault, when: "joined(${last})"}
  - "not running(${last})"
