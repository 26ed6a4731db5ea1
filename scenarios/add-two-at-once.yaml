version: 2
scenario: add-two-at-once
about: |
  Two members are added at the same time, through different members. One change is made. The other
  one is refused, because a member that has not started yet counts as unhealthy.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms}
timeline:
  - {at: 2s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n2}
  - {at: 2s, ctl: "member add n5 --peer-urls=${n5.peer}", via: n3}
until: 15s
expect:
  - {during: 0s .. 15s, writes: must}
  - {at: end, voters: 4, quorum: 3}
