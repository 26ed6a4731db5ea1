version: 2
scenario: etcd-forced-cluster-drops-entry
on: sim:etcd
about: |
  After a power failure, --force-new-cluster discards the last entry of the log, although the database has applied
  it. A member that joins later lacks that write. The WAL is not fsynced when only its commit index changes.
members: [n1, n2]
leader: n1
timeline:
  - {at: 0s, ctl: put a 1, via: n1}
  - {after: 500ms, power-off: [n1, n2]}
  - {start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: "<= 1"}}
  - {when: leader == n1, within: 10s}
  - {ctl: "member add n3 --peer-urls=${n3.peer}", via: n1}
  - {start: n3}
  - {when: joined(n3), within: 15s}
  - {after: 500ms, ctl: get a, via: n1}
  - {ctl: get a, via: n3}
