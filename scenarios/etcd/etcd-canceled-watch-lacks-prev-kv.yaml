version: 1
scenario: etcd-canceled-watch-lacks-prev-kv
about: |
  A client that reads slowly cancels a watch with `prev_kv`. The member forgets that option at once, and sends the
  events that were still waiting without their previous values.
members: [n1]
timeline:
  - at: 0s
    calls:
      - {Watch: {create_request: {key: a, watch_id: 100, prev_kv: true}}, window: 65535}
      - {Watch: {create_request: {key: b}}, window: 65535}
      - 100ms
      - {Watch: stall, window: 65535}
      - {Put: {key: b, value: {bytes: 100000}}, times: 3}
      - {Put: {key: a, value: x}, times: 20}
      - {Watch: {cancel_request: {watch_id: 100}}, window: 65535}
      - 100ms
      - {Watch: read, window: 65535}
      - 500ms
