version: 2
scenario: etcd-sole-voter-reads-early
on: sim:etcd
about: |
  The leader of two voters removes itself, and acknowledges a write that follows the removal. The other voter learns
  only that the removal is committed. It elects itself, and serves a read before the first commit of its term.
members: [n1, n2]
leader: n1
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false}
load: {clients: 1, endpoints: [n2], mix: {get: 1}, keys: 1, rate: 200/s open, timeout: 20ms}
timeline:
  - {at: 0s, link: n2 -> n1, delay: 20ms, for: 100ms}
  - {at: 1ms, ctl: "member remove ${n1.id}", via: n1}
  - {at: 6ms, ctl: put a new, via: n1}
  - {at: 15ms, pause: n1, for: 20ms}
  - {at: 15ms, link: n1 -> n2, messages: [append, heartbeat], delay: 0s..50ms, for: 100ms}
until: 1s
