version: 2
scenario: snapshot-for-a-stalled-disk
about: |
  A follower whose disk stalled asked for no pieces of a snapshot, and gave the transfer up after ten election timeouts
  because none came. The leader waited for another ten, so the follower lagged for as long after its disk worked again.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 5}
optional-flags: [snapshot-catchup-entries]
load: {mix: {put: 1}, rate: 20/s open, endpoints: [n1]}
timeline:
  - {at: 1s, partition: {isolate: n2}, for: 4s}
  - {at: 4s, disk: {member: n2, stall: true}, for: 14s, as: stall}
  - {after: stall.end, when: applied(n2) > applied(n1) - 10, within: 3s}
until: 25s
