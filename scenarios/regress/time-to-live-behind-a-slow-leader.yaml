version: 2
scenario: time-to-live-behind-a-slow-leader
about: |
  A follower forwards LeaseTimeToLive to the leader, which responds when it has applied all committed entries. The call
  is late if the leader needs many slow turns for them, although the follower is fast.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 4}
optional-flags: [max-turn-keys]
timeline:
  - {at: 1s, cpu: {member: n1, slow: 2ms}, for: 4s}
  - at: 2s
    calls:
      Txn: {success: [{request_put: {key: a}}, {request_put: {key: b}}, {request_put: {key: c}}, {request_put: {key: d}}]}
      times: 400
      at-once: 100
    via: n2
  - {at: 2200ms, ctl: lease timetolive 1, via: n2, expect: ok}
until: 5s
