version: 2
scenario: removed-member-campaigns
about: |
  Two of four members are removed while a third one is down. One of the removed members runs on until the
  others know of its removal. Without pre-vote, its campaigns raised the terms of the two that remained again
  and again, so that they elected no leader. Here it campaigns sooner than the others.
members: [n1, n2, n3, n4]
flags: {pre-vote: false}
leader: n3
timeline:
  - {at: 0s, stop: n4}
  - {at: 1s, start: {member: n4, flags: {election-timeout: 300, heartbeat-interval: 50}}}
  - {at: 3s, power-off: n2}
  - {at: 3s, ctl: "member remove ${n4.id}", via: n3, expect: ok, as: first}
  - {after: first + 500ms, ctl: "member remove ${n3.id}", via: n3}
  - {at: 5s, start: n2}
  - {at: 15s, ctl: put x 1, via: n1, expect: ok}
until: 18s
expect:
  - {at: end, voters: 2, quorum: 2}
