version: 2
scenario: raft-stale-tail
about: |
  A deposed leader returns with uncommitted entries, and hears heartbeats before any append. After its log was
  truncated it restarts, and forms the only quorum with a member that lags.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
load: {hold: watch, endpoints: [n1]}
timeline:
  - {at: 50ms, partition: {isolate: n1}, keep: clients, for: 850ms}
  - {at: 60ms, calls: {Put: {key: a, value: old}, times: 12, at-once: 12, timeout: 200ms}, via: n1}
  - {at: 700ms, calls: {Put: {key: b, value: new}, times: 2, timeout: 100ms}, via: n2}
  - {at: 901ms, link: n1 <-> all, reset: true, for: 1ms}
  - {at: 895ms, link: all -> n1, messages: append, loss: 100%, for: 50ms..250ms}
  - {at: 1300ms, transfer: n2}
  - {at: 1500ms, partition: {isolate: n3}, for: 200ms}
  - {at: 1520ms, calls: {Put: {key: b, value: newer}, timeout: 100ms}, via: n2}
  - {at: 1650ms, link: n3 <-> all, reset: true, for: 1ms}
  - {at: 1660ms, partition: {isolate: n2}, for: 1s}
  - {at: 1660ms, crash: n1, for: 1ms..50ms, as: restart}
reaches:
  - {at: restart, when: truncate(n1)}
  - {after: restart, before: 2660ms, when: election(n1)}
until: 3s
