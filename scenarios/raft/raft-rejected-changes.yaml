version: 2
scenario: raft-rejected-changes
about: |
  Membership changes are rejected only after they have been committed. They must not change the quorum, neither at once
  nor when a restart applies them again.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false}
probe: {put: 200ms}
timeline:
  - {at: 0s, ctl: "member add n4 --peer-urls=${n2.peer}", via: n1, expect: {error: Peer URLs already exists}}
  - {ctl: "member update ${n3.id} --peer-urls=${n2.peer}", via: n2, expect: {error: Peer URLs already exists}}
  - {ctl: member remove 1234, via: n1, expect: {error: member not found}}
  - {after: 50ms, crash: n3, as: down}
  - {after: 1200ms, crash: n1, for: 5ms, as: restart}
reaches:
  - {before: down, when: 'printed(n1, "switched to configuration")', optional: if-hidden}
  - {after: restart, when: rejoin(n1)}
until: 3s
