version: 2
scenario: join-past-silent-members
about: |
  The quorum needs a joining voter, and the first two members that it asks for the member list are unreachable. It must
  not wait so long for them that the election is late.
members: [n1, n2, n3, n4]
leader: n3
flags: {heartbeat-interval: 30, election-timeout: 150}
probe: {put: 100ms}
timeline:
  - {at: 0s, ctl: "member add n5 --peer-urls=${n5.peer}", expect: ok}
  - {after: 100ms, partition: [[n1, n4], [n2, n3, n5]]}
  - {after: 1s, start: n5}
until: 6s
