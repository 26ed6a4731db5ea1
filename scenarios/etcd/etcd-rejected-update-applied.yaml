version: 2
scenario: etcd-rejected-update-applied
on: sim:etcd
about: |
  `member update` asks for a peer URL that another member has, and is rejected. A member that restarts applies the entry
  again, this time without validating it, and then has the wrong URL for its peer.
members: [n1, n2, n3]
timeline:
  - {at: 0s, ctl: "member update ${n3.id} --peer-urls=${n2.peer}", expect: {error: Peer URLs already exists}}
  - {ctl: put a 1}
  - {after: 500ms, crash: n1, for: 100ms}
until: 4s
