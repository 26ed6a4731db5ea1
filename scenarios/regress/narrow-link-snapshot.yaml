version: 2
scenario: narrow-link-snapshot
about: |
  The leader takes several snapshots while it sends one over a narrow link. It has to keep the entries after that one;
  otherwise the follower needs the next snapshot as soon as it has installed one, without end.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 5}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n1], mix: {put: 1}, values: 2KiB, rate: 10/s}
timeline:
  - {at: 1s, stop: n3, for: 15s}
  - {at: 15s, link: n1 -> n3, rate: 60KiB/s}
  - {at: 17s, when: applied(n3) > commit(leader) - 3, within: 14s}
until: 32s
