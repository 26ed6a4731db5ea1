version: 2
scenario: etcd-token-rejected-after-disable
on: sim:etcd
about: |
  A client disables authentication, and then reads with the token that it still has. Newer releases ignore the token.
members: [n1]
flags: {bcrypt-cost: 4}
timeline:
  - at: 0s
    calls:
      - {UserAdd: {name: root, password: pw}}
      - {UserGrantRole: {user: root, role: root}}
      - 300ms
      - {AuthEnable: {}}
      - {AuthDisable: {}, user: "root:pw"}
      - {Range: {key: a}, user: "root:pw"}
