version: 2
scenario: strict-renewals-during-a-load
about: |
  A follower loads a snapshot from a slow disk for longer than the time to live of two leases. With --auth-strict it
  still renews both: that of root, and that of a user whose permission only the leader can check meanwhile.
members: [n1, n2, n3]
leader: n1
flags: {auth-strict: true, bcrypt-cost: 4, snapshot-catchup-entries: 1, large-snapshot-bytes: 100000}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
load:
  - {name: writer, mix: {put: 1}, rate: 5/s, endpoints: n1, user: "root:secret"}
  - {name: root, hold: lease, ttl: 6s, endpoints: n3, user: "root:secret"}
  - {name: user, hold: lease, ttl: 6s, endpoints: n3, user: "user:secret"}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 100000}}, times: 20}, via: n1}
  - {at: 2s, ctl: "user add root:secret"}
  - {ctl: user grant-role root root}
  - {ctl: "user add user:secret"}
  - {ctl: role add all}
  - {ctl: role grant-permission all readwrite "" --prefix}
  - {ctl: user grant-role user all}
  - {ctl: auth enable}
  - {at: 7s, link: n1 -> n3, messages: append, loss: 100%, for: 2s}
  - {at: 8s, ctl: "--user root:secret defrag", via: n1}
  - {at: 8s, disk: {member: n3, rate: 256KiB/s}}
until: 45s
expect: [{at: end, losses: {root: 0, user: 0}}]
