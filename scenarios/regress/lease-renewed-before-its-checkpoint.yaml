version: 2
scenario: lease-renewed-before-its-checkpoint
about: |
  The renewal of a lease waits for the entry that resets its first checkpoint. That entry is still on its way to
  the followers when the second checkpoint is due. The next leader must not give the renewed lease the 5 s that
  were left before.
members: [n1, n2, n3]
leader: n1
flags: {experimental-enable-lease-checkpoint: true, election-timeout: 5000, heartbeat-interval: 1000}
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 605}}], via: [n1], expect: ok}
  - {at: 599s, link: n1 <-> others, delay: 500ms, for: 5s}
  - {at: 600100ms, ctl: lease keep-alive 7 --once, via: [n1], expect: ok}
  - {at: 605s, transfer: n2}
  - {at: 620s, ctl: lease timetolive 7, expect: {contains: TTL(605s)}}
