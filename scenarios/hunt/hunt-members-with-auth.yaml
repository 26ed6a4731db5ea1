version: 2
scenario: hunt-members-with-auth
on: sim:etcd
about: |
  With authentication and signed tokens, a learner is promoted and a member is removed. One fault hits either change.
leader: n1
learners: [n3]
members: [n1, n2]
flags: {heartbeat-interval: 60, election-timeout: 300, strict-reconfig-check: false, snapshot-count: 20,
        auth-token: "jwt,sign-method=HS256,priv-key=/etc/hosts"}
configuration: random
load: mixed-writes
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {at: 400ms, ctl: auth enable}
  - {at: 1s, ctl: "member promote ${n3.id} --user root:secret --command-timeout=1s", via: n1}
  - {after: 50ms, ctl: "member remove ${n2.id} --user root:secret --command-timeout=1s", via: n1}
  - {at: 2s}
nemesis:
  failpoints: {once: 1s..1300ms, chance: 0.5%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(n1, "enabled authentication") and voters == 3
avoid: known-bugs
audit: one-voter
gc: rare
