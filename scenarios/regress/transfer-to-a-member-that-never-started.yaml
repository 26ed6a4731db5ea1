version: 2
scenario: transfer-to-a-member-that-never-started
about: |
  The leader tries for an election timeout to hand over to a member that does not run. As in etcd, it drops
  the writes that followers forward meanwhile. That is no stall, and later writes must pass.
members: [n1, n2, n3, n4]
leader: n1
probe: {put: 100ms}
timeline:
  - {at: 1s, ctl: "member add n5 --peer-urls=${n5.peer}", expect: ok}
  - {at: 2s, transfer: n5}
until: 9s
expect:
  - {during: 3200ms .. 9s, writes: {must: 200ms}}
