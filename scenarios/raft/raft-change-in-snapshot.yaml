version: 2
scenario: raft-change-in-snapshot
about: |
  A follower learns of membership changes only through a snapshot. It then restarts, leads, and sends a snapshot
  itself.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false}
optional-flags: [snapshot-catchup-entries]
probe: {put: 200ms}
timeline:
  - {at: 0s, partition: {isolate: n3}, as: cut}
  - {ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {calls: {Put: {key: a}, times: 20}, via: n1}
  - {crash: [n1, n2], for: 5ms}   # etcd before 3.5.13 drops entries only at a restart
  - {after: 10ms, heal: cut}
  - {link: n3 <-> all, reset: true, for: 1ms}
  - {after: 1s, calls: {Put: {key: a}, times: 10, timeout: 200ms}}
  - {calls: {Range: {key: a, range_end: z}, timeout: 200ms}, via: n3}   # before a restart rebuilds its state
  - {after: 200ms, crash: n3, for: 5ms, as: restart}
  - {after: 400ms, transfer: n3}
  - {after: 100ms, start: n4}
  - {after: 600ms, ctl: "member promote ${n4.id}"}
reaches:
  - {before: restart, when: 'printed(n3, "applied snapshot")', optional: if-hidden}
  - {after: restart, when: 'printed(n3, "sent database snapshot")', optional: if-hidden}
until: 5s
