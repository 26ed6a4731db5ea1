version: 2
scenario: write-behind-answered-transactions
about: |
  A fast member has served 60 transactions, for each of which a slow follower needs several turns. A put at that
  follower is late, but the cluster has not stalled.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 4}
optional-flags: [max-turn-keys]
timeline:
  - {at: 1s, cpu: {member: n3, slow: 2ms}, for: 2s}
  - at: 2s
    calls:
      Txn: {success: [{request_put: {key: a}}, {request_put: {key: b}}, {request_put: {key: c}}, {request_put: {key: d}}]}
      times: 60
      at-once: 60
    via: n1
  - {at: 2060ms, ctl: put color blue, via: n3, expect: ok}
until: 4s
