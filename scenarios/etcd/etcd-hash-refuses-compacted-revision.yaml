version: 2
scenario: etcd-hash-refuses-compacted-revision
on: sim:etcd
about: |
  HashKV fails with "required revision has been compacted" at the revision of the last compaction, although Range
  still serves that revision.
members: [n1]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: x}, times: 4}, {Compact: {revision: 4, physical: true}}]}
  - {restart: n1}  # 3.5 remembers the hash of a compaction until it restarts
  - {after: 3s, calls: [{Range: {key: a, revision: 4}}, {HashKV: {revision: 4}}]}
