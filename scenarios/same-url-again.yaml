version: 2
scenario: same-url-again
about: |
  `member add` with a peer URL that the cluster knows. It is refused while a member has the URL, whether
  or not that member was ever started. After `member remove` it makes a new member with another ID. That
  one cannot start with the directory of the removed member, which learns of its removal and exits, but
  with an empty one.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms}
timeline:
  - {at: 1s, ctl: "member add n2 --peer-urls=${n2.peer}", expect: {error: Peer URLs already exists}}
  - {at: 2s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", expect: ok, as: added}
  - {after: added + 2s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: {error: Peer URLs already exists}}
  - {ctl: "member remove ${n4.id}", expect: ok}
  - {after: 1s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok}
  - {start: n4}
  - {at: 11200ms, ctl: "member remove ${n3.id}", expect: ok}
  - {exit: n3, within: 5s, expect: {exit: 0}}
  - {ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok}
  - {start: n3, expect: {exit: 0, log: [permanently removed], within: 5s}}
  - {at: 20s, start: {member: n3, dir: empty}}
until: 30s
expect:
  - {during: 0s .. 30s, writes: must}
  - {at: end, voters: 4, roles: {n3: follower, n4: follower}}
