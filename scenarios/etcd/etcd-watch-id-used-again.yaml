version: 2
scenario: etcd-watch-id-used-again
on: sim:etcd
about: |
  A client that reads slowly cancels a watch, and creates another with the same ID. Events that were waiting for the
  old watch are sent with the options of the new one, or as its events. 3.4.23 and 3.5.16 do this.
members: [n1, n2, n3]
leader: n1
load: {endpoints: [n1], requests: [{at: 600ms, client: 1, put: 1, bytes: 100000}]}
timeline:
  - at: 0s
    host: n3                    # so that the link from n2 to n3 is the watcher's
    via: n2
    calls:
      - Watch: {create_request: {key: a, watch_id: 100}}
      - {Watch: {create_request: {key: l, range_end: m}}, times: 90}
      - 1500ms
      - Watch: {cancel_request: {watch_id: 100}}
      - Watch: {create_request: {key: b, watch_id: 100, prev_kv: true}}
      - 2s
  - {at: 400ms, link: n2 -> n3, hang: true, for: 1600ms}
  - {at: 1s, via: n1, calls: {Put: {key: a, value: x}, times: 2}}
