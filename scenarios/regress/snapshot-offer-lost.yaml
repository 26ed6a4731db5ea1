version: 2
scenario: snapshot-offer-lost
about: |
  All members are paused while a follower with a stalled disk needs entries that the leader has compacted. Then all
  links are broken. The leader first notices that for the link that it has dialled, and offers a snapshot on the
  one that the follower has dialled, where the offer is lost. It has to repeat the offer as soon as a new link is up.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 10, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n1], clients: 4, mix: {put: 1}, rate: 200/s open}
timeline:
  - {at: 1s, disk: {member: n3, stall: true}, for: 1.5s}
  - {at: 1.5s, pause: [n1, n2, n3], for: 1.6s}
  - {at: 4.5s, when: applied(n3) + 20 > applied(n1), within: 500ms}
until: 6s
