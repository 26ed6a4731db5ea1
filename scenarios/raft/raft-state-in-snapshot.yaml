version: 2
scenario: raft-state-in-snapshot
about: |
  Keys, leases, users and members change while a follower is away, so that it gets all of that in one snapshot. It
  serves reads before anybody writes again. It then leads without a restart, and the final check compares the members.
members: [n1, n2, n3]
learners: [n4]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false, bcrypt-cost: 4}
optional-flags: [snapshot-catchup-entries]
load:
  - {hold: lease, ttl: 2s}
  - {mix: {get: 1}, keys: 1, rate: 8/s open, endpoints: [n3], timeout: 200ms}
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 60}}, {Put: {key: a, lease: 7}}, {Put: {key: b}}], expect: ok}
  - {after: 10ms, partition: {isolate: n3}, keep: clients, as: cut}
  - calls: [{LeaseRevoke: {ID: 7}}, {LeaseGrant: {ID: 8, TTL: 60}}, {Put: {key: c, lease: 8}}, {DeleteRange: {key: b}},
            {RoleAdd: {name: late}}, {Compact: {revision: 4}}]
    via: n1
  - {ctl: "member remove ${n4.id}", via: n1}
  - {ctl: "member add n5 --learner --peer-urls=${n5.peer}", via: n1, expect: ok}
  - {calls: {Put: {key: d}, times: 10}, via: n1}
  - {after: 300ms, crash: [n1, n2], for: 5ms}   # etcd before 3.5.13 drops entries only at a restart
  - {after: 700ms, heal: cut}
  - {link: "n3 <-> n1, n2", reset: true, for: 1ms}
  - {after: 2s, transfer: n3}
  - {after: 100ms, calls: [{LeaseRevoke: {ID: 8}, timeout: 300ms}, {Put: {key: e}, timeout: 300ms}], via: n3}
  - {start: n5}
reaches:
  - {when: 'printed(n3, "applied snapshot") and leader == n3', optional: if-hidden}
avoid: known-bugs
until: 4500ms
