version: 2
scenario: members-come-and-go
about: |
  A promotion, a transfer, a stop, a removal and an election each end in time.
members: [n1, n2, n3]
leader: n1
until: 45s
timeline:
  - {at: 0s, ctl: 'member add n4 --auto-promote --peer-urls=${n4.peer}'}
  - {at: 500ms, start: n4}
  - {at: 10s, transfer: n2}
  - {at: 16s, stop: n2}
  - {at: 18s, start: n2}
  - {at: 24s, crash: n4}
  - {at: 25s, ctl: 'member remove ${n4.id}'}
  - {at: 28s, start: n4}
  - {at: 34s, crash: leader}
