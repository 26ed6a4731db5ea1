version: 2
scenario: etcd-second-snapshot-panics
on: sim:etcd
about: |
  A follower is slow to open the database of a snapshot, and gets a second snapshot meanwhile. It deletes the first
  one's database, and then panics because that is missing.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 8}
timeline:
  - {at: 0s, pause: {member: n3, in: "snap.(*Snapshotter).DBFilePath"}, for: 2s, as: held}
  - {at: 0s, link: all -> n3, messages: append, loss: 100%, as: cut}
  - {calls: &writes {Put: {key: a}, times: 12}, via: n1, expect: ok}
  - {after: 120ms, crash: [n1, n2], for: 5ms, as: restart}   # etcd before 3.5.13 drops entries only at a restart
  - {after: restart.end, heal: cut}
  - {after: held + 50ms, link: all -> n3, messages: append, loss: 100%, as: again}
  - {calls: *writes, via: n1}
  - {after: 120ms, crash: [n1, n2], for: 5ms, as: second}
  - {after: second.end, heal: again}
  - {after: held.end + 100ms}
