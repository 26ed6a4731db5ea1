version: 2
scenario: raft-interrupted-apply
on: sim:etcd
about: |
  Members stall in their state machine while they apply an entry, commit their database meanwhile, and crash.
weight: 2
members: [n1, n2, n3]
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false}
timeline:
  - {at: 100ms, calls: [{LeaseGrant: {ID: 7, TTL: 60}, wait: false, timeout: 200ms},
                        {Put: {key: a}, times: 4, at-once: 4, timeout: 200ms}]}
  - {at: 330ms, crash: all, for: 200ms}
  - {at: 1200ms, ctl: "member add n4 --learner --peer-urls=${n4.peer} --command-timeout=200ms"}
  - {at: 1210ms, calls: [{LeaseRevoke: {ID: 7}, wait: false, timeout: 200ms}, {DeleteRange: {key: a}, timeout: 200ms}],
     optional: true}
  - {at: 1450ms, power-off: all, for: 200ms}
probe: {put: 1s}
nemesis:
  failpoints: {chance: 25%, kinds: pause, for: 250ms..300ms, in: [mvcc., lease., membership.]}
reaches:
  - {at: failpoint}
avoid: known-bugs
until: 1700ms
