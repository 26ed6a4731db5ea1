version: 2
scenario: etcd-revision-used-twice
on: sim:etcd
needs: {platform: sim:etcd}
about: |
  A compaction removes the tombstone that has the newest revision, and the member is killed before it
  records that the compaction has ended. After the restart it uses that revision again. etcd issue
  17780, fixed in 3.4.32 and 3.5.14.
members: [n1]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: x}, times: 999, at-once: 50}, {DeleteRange: {key: a}}]}
  - {after: 500ms, crash: {member: n1, sync: 4, file: db}, for: 1s, as: crashed}
  - {compact: newest}
  - {after: crashed.end + 2s, ctl: put b 1}
