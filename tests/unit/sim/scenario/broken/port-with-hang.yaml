# 7:36: `port` works only with `loss`, `reject`, `delay` and `rate`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, link: n1 -> n2, port: 2380, hang: true}
