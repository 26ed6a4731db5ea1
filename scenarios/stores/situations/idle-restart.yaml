version: 2
scenario: stores-idle-restart
about: |
  A cluster without load acknowledges one write, and all members crash. No later write commits that entry again, so the
  new leader has to do that by itself before it serves a read. The driver needs `status`.
members: [n1, n2, n3]
timeline:
  - {at: 500ms, ctl: put a 1, expect: ok}
  - {after: 500ms, ctl: put a 2, expect: ok}
  - {crash: all, for: 10ms..500ms, as: down}
  - {after: down.end, when: leader != none, within: 60s}
  - {repeat: {times: 3, steps: [{ctl: get a}, {after: 300ms}]}}
reaches:
  - {after: down.end, when: election(n1) or election(n2) or election(n3)}
