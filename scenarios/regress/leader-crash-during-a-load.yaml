version: 2
scenario: leader-crash-during-a-load
about: |
  A follower with a slow disk has received a snapshot, and the leader crashes while the follower verifies or loads it.
  The follower keeps the snapshot and is part of the next quorum. A large one is installed between these two passes; a
  small one is loaded in the first.
members: [n1, n2, n3]
leader: n1
vary: {large: [100000, 4000000], crash: [20s, 25s]}
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: "${large}"}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
probe: {put: 500ms}
# Some probes wait at n3 before the crash. Without this client, that time would count towards the outage.
load: {name: writer, mix: {put: 1}, rate: 2/s open, endpoints: [n2]}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 100000}}, times: 20}, via: n1}
  - {at: 2s, partition: {isolate: n3}, keep: clients, for: 5s}
  - {at: 6s, ctl: defrag, via: [n1, n2]}
  - {at: 6s, disk: {member: n3, rate: 256KiB/s}}
  - {at: "${crash}", crash: n1}
until: 50s
expect: [{at: end, longest-write-outage: "<= 12s"}]
