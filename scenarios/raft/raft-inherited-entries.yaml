version: 2
scenario: raft-inherited-entries
about: |
  A new leader inherits entries that are too large for one append, and is lost while it replicates them (figure 8 of the
  Raft paper).
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, pre-vote: true}
timeline:
  - {at: 0s, ctl: put a 1, expect: ok}
  - {at: 50ms, link: "n1 -> n2, n3", messages: append, loss: 100%, for: 150ms}
  - {at: 60ms, calls: {Put: {key: a, value: {bytes: 600000}}, times: 2, at-once: 2, timeout: 100ms}, via: n1}
  # Another member is elected, but replicates nothing. Then only n1 can win.
  - {at: 190ms, partition: {isolate: n1}, for: 500ms}
  - {at: 190ms, link: "n2, n3 -> all", messages: append, loss: 100%, for: 1500ms}
  - {at: 680ms, link: n1 <-> all, reset: true, for: 1ms}
  - {at: 680ms, link: "n2, n3 -> all", messages: [pre-vote, heartbeat], loss: 100%, for: 1s}
  - {at: 680ms, link: all -> n1, messages: append-response, delay: 0ms..60ms, for: 1s}
  - {at: 690ms, when: election(n1) or leader == n1, after: 60ms, within: 10s, partition: {isolate: n1}, for: 1s,
     as: fall}
reaches:
  - {before: 690ms, when: election(n2) or election(n3)}
  - {at: fall, after: 680ms, when: election(n1)}
until: 3s
