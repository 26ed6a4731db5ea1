version: 2
scenario: quorum-needs-a-member-with-outdated-settings
about: |
  A new member starts with a list of members that a removal has outdated, and keeps asking silent peers before it gives
  up. The oracle must not count it towards a quorum in that time.
members: [n1, n2, n3, n4, n5, n6]
leader: n1
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false}
timeline:
  - {at: 1s, ctl: "member add n7 --peer-urls=${n7.peer}", via: n1, expect: ok}
  - {at: 2s, ctl: "member remove ${n6.id}", via: n1, expect: ok}
  - {at: 3s, power-off: [n4, n5], for: 5s}
  - {at: 3500ms, start: n7}
until: 10s
