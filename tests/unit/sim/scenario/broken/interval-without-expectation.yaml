# 7:5: nothing is expected here: writes, linearizable-reads, serializable-reads, member-changes, or a metric such as served
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {during: 1s .. 2s}
