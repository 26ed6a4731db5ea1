version: 2
scenario: removed-member-returns
about: |
  A member is removed while it is down, and started again with its old directory. It learns that it
  was removed and exits, on every start. With an empty directory it is refused as an unknown member.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 1s, stop: n3}
  - {at: 8s, ctl: "member remove ${n3.id}", expect: ok}
  - {at: 10s, start: n3, expect: {exit: ">= 0", within: 10s}}
  - {at: 21s, start: n3, expect: {exit: ">= 0", within: 10s}}
until: 35s
expect:
  - {during: 8s .. 35s, writes: must}
  - {at: end, voters: 2, quorum: 2}
