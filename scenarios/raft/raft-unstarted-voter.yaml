version: 2
scenario: raft-unstarted-voter
about: |
  A voter is added but not started, so every other member is needed. Leaders change, and the voter is removed again.
members: [n1, n2, n3]
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false}
optional-flags: [snapshot-catchup-entries]
load: {clients: 2, mix: {put: 1, get: 1}, keys: 1, rate: 15/s open, timeout: 200ms}
timeline:
  - {at: 0s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok}
  - {after: 1ms, partition: {isolate: follower}, keep: clients, for: 300ms}
  - {at: 800ms, when: leader != none, within: 1s, crash: leader, for: 300ms..500ms}
  - {at: 2s, partition: {isolate: follower}, keep: clients, for: 300ms}
  - {at: 1950ms, ctl: "member remove ${n4.id} --command-timeout=1s"}
  - {at: 2600ms, when: leader != none, within: 1s, partition: {isolate: leader}, for: 1s}
reaches:
  - {after: 800ms, before: 1950ms, when: voters == 4 and (election(n1) or election(n2) or election(n3))}
  - {after: 1950ms, when: voters == 3}
until: 4s
