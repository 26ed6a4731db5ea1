# 7:32: unknown demand "should"; known here: must, cannot, may
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {during: 1s .. 2s, writes: should}
