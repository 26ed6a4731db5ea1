# 7:43: `larger-than` works only with `loss` and `reject`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, link: n1 -> n2, larger-than: 1400B, delay: 1s}
