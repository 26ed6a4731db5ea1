version: 2
scenario: etcd-new-token-rejected
on: sim:etcd
about: |
  A client authenticates at the leader, and at once uses its simple token at a distant follower. A token contains the
  index for which a member has to wait, but since 3.5.3 that is the entry before the Authenticate. The follower does not
  wait, and returns "invalid auth token".
members: [n1, n2, n3]
sites: {office: [], east: [n1, n2], west: [n3]}
round-trip: {east <-> west: 100ms, office <-> east: 2ms, office <-> west: 2ms}
leader: n1
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, calls: [{UserAdd: {name: root, password: secret}}, {UserGrantRole: {user: root, role: root}}], via: n1}
  - {calls: [{AuthEnable: {}}], via: n1}
  - {after: 1s, calls: [{Put: {key: a}, user: "root:secret"}], via: [n1, n3], host: office, optional: true}
