# 7:12: `when` needs `within`: how long may it take (`within: 5s`)?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {when: leader == none}
