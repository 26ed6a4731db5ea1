# 7:21: `start` takes names of members or sites, or `all`; to start a member that was chosen by its role, give that step a `for`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, start: leader}
