# 7:24: `save-dir` needs `as`: the name by which a start finds it
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, save-dir: n1}
