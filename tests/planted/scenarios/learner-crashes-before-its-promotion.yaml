version: 2
scenario: learner-crashes-before-its-promotion
about: |
  A learner that was added with --auto-promote catches up and crashes. Its promotion would leave two voters of which
  only one runs.
members: [n1]
timeline:
  - {at: 1s, ctl: "member add n2 --peer-urls=${n2.peer} --auto-promote", as: added}
  - {after: added, start: n2}
  - {when: joined(n2), within: 1s}
  - {after: 100ms, crash: n2}
until: 8s
