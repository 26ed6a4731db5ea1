version: 2
scenario: leader-hears-a-copy-of-its-voter
about: |
  A member is stopped, and its data directory is started on another machine. The leader hears that copy under the
  member's ID, so it has a quorum and need not step down.
members: [n1, n2]
spares: [n3]
leader: n1
settle: none # the original n2 would rightly be refused
timeline:
  - {at: 0s, ctl: put color blue, expect: ok}
  - {at: 1s, stop: n2}
  - {start: {member: n3, dir: n2, flags: {initial-cluster: "n3=${n3.peer}"}}}
  - {at: 9s, ctl: put color green, via: n1, expect: ok}
until: 10s
