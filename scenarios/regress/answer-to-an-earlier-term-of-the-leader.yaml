version: 2
scenario: answer-to-an-earlier-term-of-the-leader
about: |
  Heartbeats of n1 wait on their way to n3, while n1 hands over and is elected again. n3 reaches the same term by
  a campaign of its own, and then refuses the old heartbeats in that term. n1 took such a refusal for the report
  of a follower that has lost entries, and failed an assertion.
members: [n1, n2, n3]
flags: {pre-vote: false}
leader: n1
timeline:
  - {at: 0s, stop: n3}
  - {at: 1s, start: {member: n3, flags: {election-timeout: 500, heartbeat-interval: 50}}}
  - {at: 5s, transfer: n1}
  - {at: 6s, link: n1 -> n3, hang: true, as: held}
  - {at: 6.11s, transfer: n2, expect: ok}
  - {transfer: n1, expect: ok}
  - {when: role(n3) == candidate, within: 2s, heal: held}
  - {at: 12s, ctl: put x 1, expect: ok}
until: 13s
