# 7:43: `larger-than` is the size of an IP packet, from 68B to 1499B: links have an MTU of 1500B
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, link: n1 -> n2, larger-than: 4KiB}
