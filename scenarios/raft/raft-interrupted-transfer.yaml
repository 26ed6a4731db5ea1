version: 2
scenario: raft-interrupted-transfer
about: |
  Leadership is handed to a member that is down, and then to one that never hears of it. The leader stops accepting
  writes for a transfer, so it has to give both up (Raft dissertation, section 3.10).
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
probe: {put: 200ms}
timeline:
  - {at: 0s, crash: n3}
  - {at: 50ms, ctl: "move-leader ${n3.id} --command-timeout=200ms", via: n1}
  - {at: 1500ms, link: n1 -> n2, messages: timeout-now, loss: 100%, for: 200ms}
  - {at: 1510ms, ctl: "move-leader ${n2.id} --command-timeout=200ms", via: n1}
reaches:
  - {before: 1500ms, when: 'printed(n1, "starts to transfer leadership")', optional: if-hidden}
  - {after: 1500ms, before: 1600ms, when: 'printed(n1, "sen(ds|t) MsgTimeoutNow")', optional: if-hidden}
  - {after: 2s, when: leader == n1}
until: 3s
