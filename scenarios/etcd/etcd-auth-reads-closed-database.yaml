version: 2
scenario: etcd-auth-reads-closed-database
on: sim:etcd
about: |
  A follower panics at an authenticated read while it installs a snapshot. It closes its old database before it gives
  the new one to its store of users, and the read looks its user up in between.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 15, bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {ctl: auth enable}
  - {via: n3, calls: [&read {Range: {key: a, serializable: true}, user: "root:secret"}, 3s, *read, 2s, *read]}
  - {at: 100ms, partition: {isolate: n3}, keep: clients, for: 600ms}
  - {at: 200ms, calls: [{Put: {key: a, value: x}, user: "root:secret", times: 40}], via: n1}
  - {at: 600ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 650ms, link: n1 <-> n3, reset: true}   # drops the messages that the partition has delayed
  - {at: 600ms, pause: {member: n3, in: "auth.(*authStore).Recover"}, for: 3s}
