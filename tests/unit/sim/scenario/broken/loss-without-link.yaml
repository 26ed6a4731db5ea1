# 7:30: loss, delay, duplicate, reorder, rate, reset, hang, reject, port, larger-than, connections, clients and messages belong to `link` (`link: n1 -> n2`)
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, loss: 5%}
