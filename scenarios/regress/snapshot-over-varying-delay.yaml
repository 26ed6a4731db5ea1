version: 2
scenario: snapshot-over-varying-delay
about: |
  A follower needs a snapshot of 1.6 MB over a wide link whose delay varies. Late responses must not be taken for a
  narrow link: with the smallest pieces the transfer is slower than the writes, and the follower never catches up.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 5}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n1], mix: {put: 1}, values: 16KiB, rate: 10/s}
timeline:
  - {at: 1s, stop: n3, for: 10s}
  - {at: 10s, link: n3 -> n1, delay: 1ms..300ms}
  - {at: 12s, when: applied(n3) > commit(leader) - 10, within: 20s}
until: 33s
