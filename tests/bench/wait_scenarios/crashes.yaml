version: 2
scenario: crashes
about: Random crashes that take the quorum away, so that most seeds fail on any server.
members: [n1, n2, n3]
load: {name: app, rate: 2/s open}
nemesis:
  crash: {mean-every: 4s, for: 4s..10s, kinds: [once]}
until: 20s
expect:
  - {at: end, time-without-leader: "<= 5s"}
