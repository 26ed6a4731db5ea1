# 7:13: "later" is neither a time (5s, 300ms) nor a label; no step above has `as`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {after: later, stop: n1}
  - {at: 1s, stop: n2, as: later}
