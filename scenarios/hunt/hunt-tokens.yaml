version: 2
scenario: hunt-tokens
about: |
  With authentication, each service gets calls from a client that has not logged in, and from clients whose tokens have
  expired since their last call.
vary:
  tokens:
    simple: {type: simple}
    signed: {type: "jwt,sign-method=HS256,priv-key=/etc/hosts,ttl=2s"}
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300, bcrypt-cost: 4, auth-token-ttl: 2, auth-token: "${type}"}
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}, {Put: {key: a, lease: 7}}]}
  - {ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {ctl: auth enable}
  - at: 1s
    expect: error
    calls: [Range: {key: a}, Put: {key: b}, DeleteRange: {key: b}, Txn: {compare: [{key: a}]}, Compact: {revision: 1},
            LeaseGrant: {ID: 8, TTL: 600}, LeaseTimeToLive: {ID: 7, keys: true}, LeaseLeases: {}, LeaseRevoke: {ID: 7},
            MemberList: {}, Alarm: {}, Status: {}, HashKV: {}, Defragment: {}, UserList: {}, RoleList: {}]
  - calls: [&login {Range: {key: a}, user: &root "root:secret"}, 4s, {Put: {key: b}, user: *root},
            4s, {Txn: {compare: [{key: a}]}, user: *root}, 4s, {LeaseTimeToLive: {ID: 7, keys: true}, user: *root}]
    at: 1s
  - {at: 1s, calls: [*login, 4s, {MemberList: {}, user: *root}, 4s, {Alarm: {}, user: *root}, 4s, {Status: {}, user: *root}]}
  - {at: 1s, calls: [*login, 4s, {HashKV: {}, user: *root}, 4s, {UserList: {}, user: *root}, 4s, {LeaseLeases: {}, user: *root}]}
  - {at: 14s, ctl: auth disable --user root:secret, expect: ok}
reaches:
  - {when: 'printed(n1, "invalid auth token|failed to parse a JWT token")', optional: if-hidden}
avoid: known-bugs
gc: rare
