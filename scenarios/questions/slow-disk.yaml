version: 2
scenario: slow-disk
about: >
  How slow may a disk be?
answer: >
  Here each request to each member's disk takes longer. An entry needs a write and an fsync, and waits for those of the
  entry before, so a put takes several times the delay. With a timeout of 1 s, clients of etcd begin to fail at a delay
  of 200 ms, and those of quorated at 600 ms. That is before there is an election, so a higher election timeout does not
  help them. A leader whose disk blocks for longer than the election timeout is replaced; see `lease-holder`. etcd asks
  for far less: a p99 under 10 ms for WAL fsyncs, and under 25 ms for backend commits. If the metrics show that, look
  for CPU starvation, large range requests or a slow network instead.
members: 3
vary:
  delay: [5ms, 50ms, 200ms, 600ms]
load: {name: app, clients: 2, mix: {put: 1}, rate: 20/s open, timeout: 1s}
timeline:
  - {at: 1s, disk: {member: all, slow: "${delay}"}, for: 10s, as: slow}
until: 13s
expect:
  - {during: slow + 1s .. slow.end - 1s, latency: {app: {p50: ">= ${delay}"}}}
  - {during: slow, if: delay == 5ms or delay == 50ms, served: 100%}
  - {during: slow, if: delay == 600ms, served: "<= 50%"}
  - {at: end, elections: 0}
