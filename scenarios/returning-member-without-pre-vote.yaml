version: 2
scenario: returning-member-without-pre-vote
about: |
  Without pre-vote, a member that was cut off starts elections all the time, and its term grows. When it
  returns, its higher term makes a healthy leader step down, and the cluster has an unnecessary election.
members: [n1, n2, n3]
flags: {pre-vote: false}
leader: n1
probe: {put: 100ms}
timeline:
  - {at: 1s, partition: {isolate: n3}, for: 12s, as: cut}
  - {when: term(n3) > term(n1) + 3, within: 12s}
  - {after: cut.end, as: back}
  - {when: role(n1) != leader, within: 3s, as: disturbed}
  - {when: leader != none and stable(3s), within: 15s}
until: 35s
expect:
  - {during: 5s .. cut.end, writes: must}
  - {at: end, voters: 3}
