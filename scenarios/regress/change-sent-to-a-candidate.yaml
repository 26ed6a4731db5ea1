version: 2
scenario: change-sent-to-a-candidate
about: |
  A membership change reaches a member that then wins the election. The new leader may append it only after an entry of
  its own term is committed, and has to take it up again at that moment.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 7s, link: n3 <-> other-members, delay: 100ms, for: 5s}
  - {at: 8s, ctl: "move-leader ${n3.id}", via: [n1]}
  - {when: "role(n3) == candidate", within: 10s, ctl: "member remove ${n2.id}", via: [n3], expect: ok}
