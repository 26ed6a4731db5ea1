version: 2
scenario: etcd-downgrade-unanswered
on: sim:etcd
about: |
  A healthy cluster enables a downgrade and cancels it. etcd 3.5 carries both requests out, but never responds to them.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1, expect: ok}
  - {ctl: downgrade enable previous, expect: ok}
  - {after: 1s, ctl: downgrade cancel, expect: ok}
settle: none
