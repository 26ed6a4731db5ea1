version: 2
scenario: burst-of-renewals
about: |
  A client sends 6,000 renewals on one stream without waiting for responses, as Go's client does after a pause. The
  stream must stay open, at the leader and at a follower.
members: [n1, n2, n3]
leader: n1
vary: {via: [n1, n2]}
timeline:
  - at: 1s
    calls:
      - LeaseGrant: {ID: 7, TTL: 60}
      - LeaseKeepAlive: {ID: 7}
      - 100ms
      - {LeaseKeepAlive: {ID: 7}, times: 6000}
      - 1s
    via: ["${via}"]
    expect: ok
