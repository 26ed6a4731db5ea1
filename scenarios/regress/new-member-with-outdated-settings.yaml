version: 2
scenario: new-member-with-outdated-settings
about: |
  A member is added and never started. Another one is removed, so the settings that `member add` has printed no
  longer fit. The recovery phase has to start the new member with the present list.
members: [n1, n2, n3, n4]
leader: n1
timeline:
  - {at: 1s, ctl: "member add n5 --peer-urls=${n5.peer}", expect: ok}
  - {at: 2s, ctl: "member remove ${n4.id}", via: n1, expect: ok}
until: 4s
