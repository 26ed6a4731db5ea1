version: 2
scenario: avoid-revision-used-twice
on: sim:etcd
needs: {platform: sim:etcd}
about: Compact below the newest revision.
members: [n1]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: x}, times: 999, at-once: 50}, {DeleteRange: {key: a}}]}
  - {after: 500ms, crash: {member: n1, sync: 4, file: db}, for: 1s, as: crashed}
  - {ctl: compaction 1000}
  - {after: crashed.end + 2s, ctl: put b 1}
