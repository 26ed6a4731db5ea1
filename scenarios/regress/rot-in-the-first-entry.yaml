version: 2
scenario: rot-in-the-first-entry
about: |
  The first entry of a cluster of one is corrupt, so all entries are lost, and there is no data from which a new
  cluster could be forced. The member reports this, with and without the flag, and creates no empty cluster.
members: [n1]
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, disk: {member: n1, rot: {file: wal, offset: 310}}}
  - {at: 3s, crash: n1}
  - at: 4s
    start: n1
    expect:
      exit: 1
      log: {quorated: [no other voter to recover them from, --force-new-cluster], etcd: crc mismatch}
  - at: 10s
    start: {member: n1, flags: {force-new-cluster: true}}
    expect:
      exit: 1
      log: {quorated: [no committed entry is left before them, restore a backup], etcd: crc mismatch}
until: 16s
settle: none
