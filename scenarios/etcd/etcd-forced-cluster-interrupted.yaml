version: 2
scenario: etcd-forced-cluster-interrupted
on: sim:etcd
about: |
  A member crashes after its start with --force-new-cluster, before its first election. Its WAL has the removal of the
  other member, but not the commit. After a normal start it waits for that member forever.
members: [n1, n2]
flags: {initial-election-tick-advance: false}
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 500ms, crash: all}
  - {at: 600ms, start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: ">= 0"}}
  - {at: 1100ms, crash: n1, for: 10ms}
until: 5s
