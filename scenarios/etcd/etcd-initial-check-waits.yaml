version: 2
scenario: etcd-initial-check-waits
on: sim:etcd
about: |
  All members restart together with the initial corruption check. Each asks its peers for their hashes, and responds to
  theirs only afterwards. Every request therefore times out, and the cluster serves 14 s late.
members: 3
flags: {initial-corrupt-check: true, snapshot-count: 4}   # without a snapshot, 3.4 and 3.5 know no peers yet
timeline:
  - {at: 1s, crash: all, for: 100ms}
  - {when: joined(n1), within: 6s}
