version: 2
scenario: force-new-cluster-of-a-learner
about: |
  Both voters are lost, and only a learner with all the data is left. It can never become leader by
  itself (see learner-only-survivor). Forcing a new cluster makes it the only voter first. etcd 3.4
  panics here, on this start and all later ones, because there is no voter.
members: {n1: , n2: }
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add n3 --learner --peer-urls=${n3.peer}", expect: ok}
  - {at: 3s, start: n3}
  - {at: 5s, ctl: snapshot save copy.db, via: n3, expect: ok}
  - {at: 6s, power-off: [n1, n2], as: lost}
  - {at: 8s, stop: n3}
  - {at: 9s, start: {member: n3, flags: {force-new-cluster: true}}, expect: {lost: 0}}
  - {at: 14s, ctl: get color, via: n3, expect: {stdout: "color\nblue\n"}}
  - {at: 15s, ctl: put color green, via: n3, expect: ok}
  - {at: 16s, crash: n3}
  - {at: 17s, start: n3}
until: 25s
expect:
  - {at: end, voters: 1, leader: n3, keys: {color: green}}
