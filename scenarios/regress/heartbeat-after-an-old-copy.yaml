version: 2
scenario: heartbeat-after-an-old-copy
about: |
  n3 starts with an old copy of its disk. The copy has entries that the present leader has replaced since. The
  leader remembers that n3 acknowledged the new ones, so its heartbeats tell n3 to commit up to there. n3 must
  not commit the old entries of the copy.
members: [n1, n2, n3]
leader: n3
timeline:
  - {at: 1s, partition: {isolate: n3}, keep: clients, for: 4s, as: cut}
  - {at: 1.1s, ctl: put x old, via: n3}
  - {at: 1.2s, ctl: put x old, via: n3}
  - {at: 1.3s, ctl: put x old, via: n3}
  - {at: 1.4s, ctl: put x old, via: n3}
  - {at: 1.5s, ctl: put x old, via: n3}
  - {at: 4s, ctl: put x new, via: n1, expect: ok}
  - {save-dir: n3, as: copy}
  - {after: cut.end + 2s, power-off: n3}
  - {at: 8s, start: {member: n3, dir: copy}, as: back}
  - {after: back + 1s, ctl: get x --consistency=s, via: n3, expect: {stdout: "x\nnew\n"}}
until: 10s
