version: 2
scenario: etcd-defragment-overwrites-snapshot
on: sim:etcd
about: |
  A follower loses acknowledged writes if it installs a snapshot while it is defragmented. The defragmentation renames
  its copy of the old database over the new one, which shows at the next start.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 15}
timeline:
  - {at: 100ms, partition: {isolate: n3}, keep: clients, for: 600ms}
  - {at: 200ms, calls: [{Put: {key: a, value: x}, times: 40}], via: n1}
  - {at: 600ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 650ms, link: n1 <-> n3, reset: true}   # drops the messages that the partition has delayed
  - {at: 600ms, ctl: defrag, via: n3}
  - {at: 600ms, pause: {member: n3, in: backend.defragdb}, for: 4s}
  - {at: 6s, crash: n3, for: 100ms}
  - {at: 8s, ctl: get a, via: n3}
