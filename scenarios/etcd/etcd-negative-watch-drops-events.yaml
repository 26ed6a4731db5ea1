version: 2
scenario: etcd-negative-watch-drops-events
on: sim:etcd
about: |
  Before any compaction, a watch from revision -1 is accepted. A watch that is catching up at the
  same time gets none of its past events. etcd PR 20693, fixed in 3.4.38, 3.5.24 and 3.6.6.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: a, value: x}
      - Watch: {create_request: {key: a, start_revision: 2}}
      - Watch: {create_request: {key: b, start_revision: -1}}
      - 1s
      - Put: {key: a, value: y}
      - 1s
