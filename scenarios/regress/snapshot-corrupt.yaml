version: 2
scenario: snapshot-corrupt
about: |
  A follower needs compacted entries, but the leader's disk returns old data for all new snapshots. The leader takes
  another snapshot at once, finds that it is corrupt, too, and transfers leadership. The new leader sends its own
  snapshot, although nobody writes any more.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 100, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 1s, stop: n3}
  - {at: 1100ms, disk: {member: n1, stale: {file: snap}}}
  - {at: 1200ms, repeat: {times: 150, steps: [{ctl: "put key ${round}"}]}, as: written}
  - {after: written, start: n3}
  - {when: applied(n3) == applied(n2), within: 3s}
until: 15s
