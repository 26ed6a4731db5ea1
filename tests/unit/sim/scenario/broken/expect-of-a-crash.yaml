# 7:33: `expect` belongs to `ctl`, `transfer`, `compact`, `start` or `exit`; expectations about an interval go under the scenario's own `expect`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, crash: n1, expect: ok}
