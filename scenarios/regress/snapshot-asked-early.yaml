version: 2
scenario: snapshot-asked-early
about: |
  The leader's disk is slower than the network, so a follower asks for the first piece of a snapshot before the
  leader has opened the file. The leader has to respond when the file is open; the follower asks again only after
  an election timeout.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 100, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n1, n2], mix: {put: 1}, rate: 100/s}
timeline:
  - {at: 1s, power-off: n3}
  - {at: 4s, disk: {member: n1, slow: 2ms..3ms}}
  - {at: 5s, start: n3}
  - {when: running(n3) and applied(n3) + 20 > applied(n1), within: 600ms}
until: 7s
