# 7:50: drop, tear and trash are shares of the same writes: more than 100% together
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, drop: 60%, tear: 60%}}
