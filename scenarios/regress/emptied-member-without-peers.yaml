version: 2
scenario: emptied-member-without-peers
about: |
  n2 restarts with an empty directory and its first --initial-cluster, which names only n2 and the removed n1. No
  present member gets a connection from n2, so none refuses it and it keeps running. The oracle must not count n2
  towards a quorum.
members: [n1, n2]
leader: n1
budget: none
timeline:
  - {at: 0s, ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok}
  - {start: n3}
  - {at: 7s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {start: n4}
  - {at: 14s, ctl: "member remove ${n1.id}", via: n2, expect: ok}
  - {at: 18s, power-off: n2}
  - {at: 19s, start: {member: n2, dir: empty}}
  - {at: 20s, crash: n4, for: 15s}
  - {at: 42s, ctl: put x 1, via: n3, expect: ok}
until: 43s
