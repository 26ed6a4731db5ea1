version: 2
scenario: force-new-cluster-of-a-removed-member
about: |
  A member was removed, and then all other members are lost. Only its data directory is left, and
  with it the member exits on every start, because it was removed. Forcing a new cluster restores it
  with all data up to its removal. etcd 3.4 panics here, because there is no voter.
members: {n1: , n2: , n3: }
leader: n1
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member remove ${n3.id}", expect: ok}
  - {at: 4s, power-off: [n1, n2]}
  - {at: 5s, start: n3, expect: {exit: 0, log: permanently removed, within: 5s}}
  - {at: 9s, start: {member: n3, flags: {force-new-cluster: true}}, expect: {lost: 0}}
  - {at: 14s, ctl: get color, via: n3, expect: {stdout: "color\nblue\n"}}
  - {at: 15s, ctl: put color green, via: n3, expect: ok}
  - {at: 16s, crash: n3}
  - {at: 17s, start: n3}
until: 25s
expect:
  - {at: end, voters: 1, leader: n3, keys: {color: green}}
