# 7:20: this interval ends after the run does (`until`)
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {during: 5s .. 20s, writes: must}
