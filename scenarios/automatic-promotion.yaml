version: 2
scenario: automatic-promotion
about: |
  The second member of a cluster is added in two ways, and starts ten seconds later. As a voter it
  raises the quorum at once, so that nothing is written until it runs. With --auto-promote it is a
  learner at first, and the leader makes it a voter when it has caught up: writes never wait.
members: [n1]
vary:
  add:
    voter: {option: "", absent: cannot, waiting: false}
    auto: {option: " --auto-promote", absent: must, waiting: true}
load: {clients: 1, mix: {put: 1, get: 1}, rate: 4/s open, session: fresh, endpoints: [n1]}
timeline:
  - {at: 2s, ctl: "member add n2 --peer-urls=${n2.peer}${option}", expect: ok, as: added}
  - {at: 5s, ctl: member list, expect: {contains: "unstarted, , http://10.0.0.2:2380, , ${waiting}"}}
  - {at: 12s, start: n2, as: started}
  - {when: voters == 2 and role(n2) == follower, within: 5s, as: joined}
  - {at: 20s, ctl: put a 1, via: n2, expect: ok}
until: 25s
expect:
  - {during: added + 100ms .. started, writes: "${absent}", linearizable-reads: "${absent}"}
  - {during: joined + 5s .. 25s, writes: must, linearizable-reads: must}
  - {at: end, voters: 2, quorum: 2}
