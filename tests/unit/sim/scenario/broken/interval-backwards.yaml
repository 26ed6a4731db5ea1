# 7:14: this interval ends before it begins
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {during: 2s .. 1s, writes: must}
