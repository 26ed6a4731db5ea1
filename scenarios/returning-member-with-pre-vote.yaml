version: 2
scenario: returning-member-with-pre-vote
about: |
  With pre-vote, a member that was cut off first asks whether it could win an election. It could not, so
  its term does not grow. When it returns, the leader and the term stay the same, and writes never stop.
members: [n1, n2, n3]
flags: {pre-vote: true}
leader: n1
probe: {put: 100ms}
timeline:
  - {at: 1s, partition: {isolate: n3}, for: 12s, as: cut}
  - {when: role(n3) == pre-candidate, within: 5s}
  - {after: cut.end + 3s, ctl: get probe, via: n3, expect: ok}
  - {when: term(n3) == term(n1) and leader == n1, within: 1s}
until: 25s
expect:
  - {during: 5s .. 25s, writes: must}
  - {at: end, leader: n1, voters: 3}
