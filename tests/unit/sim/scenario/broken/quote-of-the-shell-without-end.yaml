# 7:25: this quote is not closed
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: put a 'b}
