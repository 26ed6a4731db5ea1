version: 2
scenario: pods-restart
on: sim:etcd
about: |
  Pods restart with their volumes: one, all in turn or all at once, by deletion, a crash or a power failure. Some restarts
  meet a second fault: the pod is cut off or loses its power while it stops, it is deleted again while it starts, or
  another pod is down.
pods: {}
members: [etcd-0, etcd-1, etcd-2]
leader: etcd-0
probe: {put: 1s}
vary:
  how: [delete-leader, delete-follower, crash, rolling, delete-all, power-off-all, delete-twice, delete-two,
        delete-cut-off, delete-slow-link, delete-power-off, delete-beside-crash]
timeline:
  - {at: 3s}
  - {if: how == delete-leader, restart: {member: etcd-0, by: stop, down: 2s}}
  - {if: how == delete-follower or how == delete-twice, restart: {member: etcd-2, by: stop, down: 2s}}
  - {if: how == delete-twice, when: running(etcd-2), within: 2m, restart: {member: etcd-2, by: stop, down: 2s}}
  - {if: how == crash, restart: {member: etcd-0, by: crash, down: 2s}}
  - {if: how == rolling, rolling-restart: {member: [etcd-2, etcd-1, etcd-0], by: stop, down: 2s}}
  - {if: how == delete-two, restart: {member: [etcd-1, etcd-2], by: stop, down: 2s}}
  - {if: how == delete-all, restart: {member: all, by: stop, down: 2s}}
  - {if: how == power-off-all, restart: {member: all, by: power-off, down: 10s}}
  - {if: how == delete-cut-off, partition: etcd-2 <-> other-members, for: 20s}
  - {if: how == delete-slow-link, link: etcd-2 <-> other-members, delay: 1s, for: 20s}
  - {if: how == delete-beside-crash, crash: etcd-1, for: 20s}
  - if: how == delete-cut-off or how == delete-slow-link or how == delete-beside-crash
    restart: {member: etcd-2, by: stop, down: 2s}
  - {if: how == delete-power-off, at: 3s, stop: etcd-2, for: 10s}
  - if: how == delete-power-off
    when: voters < 3 or stopping(etcd-2) or not running(etcd-2)
    within: 1h
    power-off: etcd-2
  - {after: 5s}
