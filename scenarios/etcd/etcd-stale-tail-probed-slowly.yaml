version: 1
scenario: etcd-stale-tail-probed-slowly
about: |
  A former leader returns with 300 uncommitted entries. The new leader goes back one entry for each round trip until it
  finds the last common one, so the member lags for six seconds.
members: [n1, n2, n3]
leader: n3
machines: {latency: 10ms}
boot: quick
flags: {heartbeat-interval: 50, election-timeout: 250}
timeline:
  - {at: 100ms, link: n3 -> all, messages: append, loss: 100%}
  - {calls: {Put: {key: stale}, times: 300, at-once: 100, timeout: 100ms}, via: n3}
  - {partition: {isolate: n3}}
  - {when: leader == n1 or leader == n2, within: 20s}
  - {calls: {Put: {key: a}, times: 300, at-once: 100}, via: leader}
  - {transfer: follower}   # a new leader begins to probe at the end of its log
  - {after: 500ms, heal: }
until: 12s
