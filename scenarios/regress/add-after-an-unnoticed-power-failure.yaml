version: 2
scenario: add-after-an-unnoticed-power-failure
about: |
  A voter loses power, starts with an empty directory, and is refused. In a cluster of this size followers seldom ping each
  other, so one still has its link to the first process. Its strict check may then let a new member in.
members: [n1, n2, n3, n4, n5, n6, n7, n8, n9]
spares: [n10]
leader: n1
probe: {put: 500ms}
timeline:
  - {at: 1s, power-off: n3}
  - {at: 1200ms, start: {member: n3, dir: empty}}
  - {at: 1500ms, ctl: "member add n10 --peer-urls=${n10.peer}", via: n5, optional: true}
until: 3s
