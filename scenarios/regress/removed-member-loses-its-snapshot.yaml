version: 2
scenario: removed-member-loses-its-snapshot
about: |
  A new member installs its first snapshot, and a power failure undoes that. It is removed while it is down. After
  its restart it has an empty log and knows no peer, so it cannot learn of its removal. That is no failure.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 10, experimental-snapshot-catchup-entries: 5}
load: {rate: 20/s}
timeline:
  - {at: 0s, ctl: put color blue, expect: ok}
  - {at: 6s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {start: n4}
  - {disk: {member: n4, drop: 100%}, for: 2s}
  - {when: applied(n4) > 0, within: 2s, power-off: n4}
  - {at: 9s, ctl: "member remove ${n4.id}", via: n1, expect: ok}
  - {at: 12s, start: n4}
until: 20s
expect:
  - {at: end, voters: 3, keys: {color: blue}}
