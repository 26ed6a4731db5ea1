version: 2
scenario: etcd-canceled-watch-lacks-prev-kv
on: sim:etcd
about: |
  A client that reads slowly cancels watches with `prev_kv`. The member forgets that option at once, and sends the
  events that were still waiting without their previous values.
members: [n1]
timeline:
  - at: 0s
    calls:
      - {Watch: {create_request: {key: a, prev_kv: true}}, times: 4, window: 65535}
      - 100ms
      - {Watch: stall, window: 65535}
      - {Put: {key: a, value: {bytes: 30000}}, times: 5}
      - {Watch: {cancel_request: {watch_id: 0}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 1}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 2}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 3}}, window: 65535}
      - 100ms
      - {Watch: read, window: 65535}
      - 500ms
