version: 2
scenario: etcd-repeated-url-stops-start
on: sim:etcd
about: |
  --listen-peer-urls has the same URL twice. etcd binds the address twice, and exits.
members: [n1]
configuration: [repeated-urls]
timeline:
  - {ctl: put a 1, expect: ok}
