version: 2
scenario: timeouts-that-took-effect
about: |
  A write that timed out can still take effect. The leader writes it to its log, but its followers do not respond, and
  the client gives up. When the partition ends, the write is committed.
members: [n1, n2, n3]
flags: {election-timeout: 10000, heartbeat-interval: 500}
leader: n1
timeline:
  - {at: 1s, ctl: put x old, expect: ok}
  - {at: 2s, partition: {isolate: n1}, keep: clients, for: 6s, as: cut}
  - {after: cut, ctl: put x new, via: n1, expect: {error: context deadline exceeded, outcome: unknown, took: 4.9s..5.1s}}
  - {after: cut.end + 3s, ctl: get x, via: n2, expect: {stdout: "x\nnew\n"}}
until: 15s
expect:
  - {at: end, leader: n1}
