version: 2
scenario: slow-disk-of-the-leader
about: |
  The leader's disk is slow, and then stalls completely for a while. Entries are committed by the
  other two disks, so clients hardly notice. Heartbeats need no disk, so there is no election. The
  leader transfers leadership only if an fsync takes as long as an election timeout, because then
  one more failure would stop the cluster.
members: [n1, n2, n3]
leader: n1
probe: {put: 100ms, get: 100ms}
timeline:
  - {at: 2s, disk: {member: leader, slow: 100ms..300ms}, for: 3s, as: slow}
  - {after: slow.end + 1s, disk: {member: leader, stall: true}, for: 500ms, as: stalled}
  - {after: stalled.end + 6s, disk: {member: n1, stall: true}, for: 3s, as: stuck}
  - {when: leader != n1 and leader != none, within: 1500ms}
  - {after: stuck.end + 6s}
expect:
  - {during: 0s .. slow, writes: must}
  - {during: stalled.end + 5s .. stalled.end + 6s, writes: must}
  - {during: stuck.end + 5s .. stuck.end + 6s, writes: must}
