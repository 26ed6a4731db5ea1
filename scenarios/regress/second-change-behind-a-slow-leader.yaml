version: 2
scenario: second-change-behind-a-slow-leader
about: |
  A follower has acknowledged a membership change that a slow leader applies a second later. As in etcd, the leader
  ignores another change until then. The cluster has not stalled.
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
  - {at: 2200ms, ctl: 'member update ${n3.id} --peer-urls http://10.0.0.3:2380', via: n2, expect: ok}
  - {at: 2500ms, ctl: '--command-timeout=2s member update ${n3.id} --peer-urls http://10.0.0.3:2380', via: n2, expect: {error: deadline}}
until: 5s
