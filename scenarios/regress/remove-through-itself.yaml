version: 2
scenario: remove-through-itself
about: |
  A follower is asked to remove itself. It learns of the commit from the leader, which then closes its links
  to removed members. The commit must still arrive, so that the client gets a response and the member exits.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 7s, ctl: "member remove ${n3.id}", via: n3, expect: {contains: removed from cluster, took: 0s..1s}, as: removed}
  - {when: not running(n3), within: 10s}
  - {after: removed + 3s, ctl: put a 1, via: [n1, n2], expect: ok}
until: 15s
expect:
  - {at: end, voters: 2, quorum: 2}
