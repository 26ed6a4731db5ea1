# 7:20: `link` needs a fault: loss, delay, duplicate, reorder, rate, reset, hang, reject, port, larger-than or connections
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, link: n1 -> n2}
