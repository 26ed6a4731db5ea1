version: 2
scenario: narrow-link-catch-up
about: |
  A follower is 400 KiB behind, 40 KiB/s are written, and its link carries 200 KiB/s: 2.5 s would do. The leader must not
  send so much at once that heartbeats wait for an election timeout, because then the link is dropped with all of it.
members: [n1, n2, n3]
leader: n1
load: {endpoints: [n1], mix: {put: 1}, values: 4KiB, rate: 10/s}
timeline:
  - {at: 1s, stop: n3, for: 10s}
  - {at: 10s, link: n1 -> n3, rate: 200KiB/s}
  - {at: 12s, when: applied(n3) > commit(leader) - 3, within: 4s}
until: 17s
