# 6:25: there is no discovery service; the scenario needs `discovery: 3`, the number of members that use it
version: 2
scenario: t
members: [n1]
timeline:
  - {at: 1s, discovery: down}
until: 2s
