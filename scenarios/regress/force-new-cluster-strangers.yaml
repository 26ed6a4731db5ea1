version: 2
scenario: force-new-cluster-strangers
about: |
  A new cluster is forced from a member that was down, although the other members still run: an easy
  mistake. The members that the survivor knows are refused as removed. But the survivor does not
  know a member that was added in the meantime and now leads in a later term: links from an earlier
  cluster epoch must not be accepted in the new one.
members: {n1: , n2: , n3: }
leader: n1
flags: {strict-reconfig-check: false}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 3s, stop: n3}
  - {at: 4s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {at: 5s, start: n4}
  - {at: 11s, transfer: n4, via: n1}
  - {at: 11500ms, transfer: n2, via: n4}
  - {at: 11800ms, transfer: n4, via: n2}
  - {at: 12s, ctl: put color red, via: n4, expect: ok}
  - {at: 16s, start: {member: n3, flags: {force-new-cluster: true}}, expect: {lost: 1}}
  - {at: 22s, ctl: put color green, via: n3, expect: ok}
  - {at: 33s, ctl: get color, via: n3, expect: {contains: green}}
  - {at: 34s, stop: n4}
until: 35s
expect:
  - {at: end, voters: 1, leader: n3, keys: {color: green}}
