version: 2
scenario: etcd-older-snapshot-saved-last
on: sim:etcd
about: |
  A follower is slow to save its own snapshot, and saves a newer one from the leader meanwhile. At its next start it
  takes the last snapshot in the WAL instead of the newest, and it never starts again.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, pause: {member: n3, in: wal.WAL.SaveSnapshot}, for: 2s, as: held}
  - {at: 10ms, calls: {Put: {key: a}, times: 25}, via: n1}
  - {at: 500ms, partition: {isolate: n3}, for: 500ms}
  - {at: 510ms, calls: {Put: {key: b}, times: 60}, via: n1}
  - {at: 1001ms, link: n3 <-> all, reset: true, for: 1ms}
  - {after: held.end + 500ms, crash: n3, for: 100ms}
until: 4s
