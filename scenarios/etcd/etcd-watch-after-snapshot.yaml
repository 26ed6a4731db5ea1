version: 2
scenario: etcd-watch-after-snapshot
on: sim:etcd
about: |
  A follower with watches is cut off until it needs a snapshot. Afterwards a watch gets events for a
  second time (etcd issue 15271, fixed in 3.4.25 and 3.5.8), and a watch from a future revision gets
  older events (a symptom of issue 20221).
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 100}
vary:
  watch:
    goes-back: {present: a, future: unused}
    from-future: {present: unused, future: a}
timeline:
  - at: 0s
    via: n3
    calls:
      - Watch: {create_request: {key: "${present}"}}
      - Watch: {create_request: {key: "${future}", start_revision: 100000}}
      - 25s
  - {at: 500ms, via: n1, calls: {Put: {key: a, value: before}, times: 3}}
  - {at: 1s, partition: {isolate: n3}, keep: clients, as: cut}
  - {via: n1, calls: {Put: {key: b, value: x}, times: 5400, at-once: 100}}
  - {after: 6s, link: others -> leader, reset: true, for: 1ms}   # drops the messages that the partition has delayed
  - {heal: cut}
  - {after: 3s, ctl: put a after, via: n1}
