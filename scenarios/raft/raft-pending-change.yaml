version: 2
scenario: raft-pending-change
about: |
  A membership change is not committed yet when the leader is lost. Its successor is asked for further changes before it
  can commit anything.
members: [n1, n2, n3, n4]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false}
probe: {put: 200ms}
timeline:
  - {at: 50ms, link: all -> all, messages: append-response, loss: 100%, for: 600ms..900ms}
  - {at: 60ms, ctl: "member add n5 --peer-urls=${n5.peer} --command-timeout=1s", via: n1}
  - {at: 70ms, ctl: "member remove ${n4.id} --command-timeout=1s", via: n1}
  - {at: 100ms, partition: {isolate: n1}, for: 500ms..1200ms, as: fall}
  - {at: 450ms, ctl: "member remove ${n1.id} --command-timeout=1s", via: n2}
  - {at: 600ms, ctl: "member remove ${n1.id} --command-timeout=1s", via: n3, as: further}
reaches:
  - {at: fall, after: 60ms, when: write(n1) and not change(n1)}
  - {at: further, after: fall, when: (election(n2) or election(n3) or election(n4)) and voters == 4}
until: 3s
