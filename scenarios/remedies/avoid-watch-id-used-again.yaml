version: 2
scenario: avoid-watch-id-used-again
on: sim:etcd
about: Never use the ID of a watch again on its stream.
members: [n1, n2, n3]
leader: n1
load: {endpoints: [n1], requests: [{at: 600ms, client: 1, put: 1, bytes: 100000}]}
timeline:
  - at: 0s
    host: n3
    via: n2
    calls:
      - Watch: {create_request: {key: a, watch_id: 100}}
      - {Watch: {create_request: {key: l, range_end: m}}, times: 90}
      - 1500ms
      - Watch: {cancel_request: {watch_id: 100}}
      - Watch: {create_request: {key: b, watch_id: 101, prev_kv: true}}
      - 2s
  - {at: 400ms, link: n2 -> n3, hang: true, for: 1600ms}
  - {at: 1s, via: n1, calls: {Put: {key: a, value: x}, times: 2}}
