version: 2
scenario: changes-under-fire
about: |
  Members are added, promoted and removed while links lose and reorder messages and the leader
  changes. A change that is requested twice is refused the second time, by every member. A promotion
  sent to a follower reaches the leader or fails with an error, and no change is made partially.
members: [n1, n2, n3]
leader: n1
load: {clients: 2, mix: {put: 1, get: 1}, rate: 30/s}
timeline:
  - {at: 7s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", as: first}
  - {at: 7s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n2}
  - {at: 7s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n3}
  - {at: 9s, start: n4}
  - {at: 10s, link: members <-> members, loss: 10%, delay: 1ms..80ms, duplicate: 10%, reorder: 20%, as: rough}
  - repeat:
      times: 6
      steps:
        - {after: 300ms, ctl: "member promote ${n4.id}", via: [n2, n3]}
        - {after: 500ms, transfer: n2}
        - {after: 500ms, crash: leader, for: 100ms..900ms, as: down}
        - {after: down.end + 1s, ctl: "member promote ${n4.id}", via: [n1, n4]}
  - {at: 50s, ctl: "member update ${n3.id} --peer-urls=http://10.0.0.3:2390", via: n2}
  - {at: 55s, ctl: "member remove ${n4.id}", via: n1}
  - {at: 55s, ctl: "member remove ${n4.id}", via: n2}
  - {at: 55s, ctl: "member remove ${n4.id}", via: n3}
  - {at: 65s, heal: rough}
until: 80s
