# 8:20: the step "a" began no fault that `heal` could end; a member returns with `start`, or after the step's `for`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, crash: n1, as: a}
  - {at: 2s, heal: a}
