version: 2
scenario: etcd-read-error-discards-snapshot
on: sim:etcd
about: |
  A follower has caught up by a snapshot. At its next start, one read of that .snap file fails. etcd renames the intact
  file as broken, finds a gap in its WAL without it, and never starts again. n1 and n2 restart first, because etcd
  keeps 5,000 entries for a follower until then, and would send no snapshot.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {snapshot-count: 20}
timeline:
  - {at: 0s, crash: n3}
  - {calls: {Put: {key: a}, times: 30}, via: n1}
  - {after: 100ms, crash: [n1, n2]}
  - {start: [n1, n2]}
  - {when: leader != none, within: 10s}
  - {start: n3}
  - {when: joined(n3), within: 10s}
  - {after: 500ms, crash: n3}
  - {disk: {member: n3, fail: {op: read, file: .snap, count: 1}}, for: 500ms}
  - {start: n3}
  - {after: 1s}
