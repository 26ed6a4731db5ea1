version: 2
scenario: power-off-at-each-disk-request
about: |
  The leader loses power at a different disk operation in each case. All acknowledged writes exist
  afterwards.
members: [n1, n2, n3]
leader: n1
flags: {wal-segment-bytes: 1024, snapshot-count: 5, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
vary: {op: 1..40}
timeline:
  - {when: "disk-ops(n1) == ${op}", within: 5s, power-off: n1, for: 1s}
  - {at: 0s, ctl: put color blue, as: blue}
  - repeat:
      times: 30
      steps: [{ctl: "put key-${round} x"}]
until: 16s
