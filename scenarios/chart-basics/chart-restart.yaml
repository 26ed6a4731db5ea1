version: 2
scenario: chart-restart
on: sim:etcd
about: |
  The leader's pod or all pods restart with their volumes, by deletion, a crash or a power failure. The last pod is deleted
  again while it starts, or loses its power while it stops.
pods: {}
members: replicas
leader: etcd-0
probe: {put: 1s}
vary:
  how: [delete-leader, crash-leader, delete-all, power-off-all, delete-twice, delete-power-off]
timeline:
  - {at: 3s}
  - {if: how == delete-leader, restart: {member: etcd-0, by: stop, down: 2s}, as: hit}
  - {if: how == crash-leader, restart: {member: etcd-0, by: crash, down: 2s}, as: hit}
  - {if: how == delete-all, restart: {member: all, by: stop, down: 2s}}
  - {if: how == power-off-all, restart: {member: all, by: power-off, down: 10s}}
  - {if: how == delete-twice, restart: {member: "${last}", by: stop, down: 2s}}
  - if: how == delete-twice
    when: running(${last})
    within: 1h
    restart: {member: "${last}", by: stop, down: 2s}
    as: hit
  - {if: how == delete-power-off, at: 3s, stop: "${last}", for: 10s}
  # A hook may remove the member before etcd gets its signal.
  - if: how == delete-power-off
    when: voters < ${replicas} or stopping(${last}) or not running(${last})
    within: 1h
    power-off: "${last}"
    as: hit
  - {after: 5s}
reaches:
  - {if: how == delete-leader or how == crash-leader, at: hit, when: leader == etcd-0}
  - {if: how == delete-all or how == power-off-all, when: not running(all)}
  - {if: how == delete-twice, at: hit, when: "running(${last}) and not joined(${last})"}
  - {if: how == delete-power-off, at: hit, when: "running(${last})"}
