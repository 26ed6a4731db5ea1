version: 2
scenario: etcd-watch-leaks-goroutine
on: sim:etcd
about: |
  A client stops reading a watch stream, goes on creating and canceling watches, and leaves. The goroutine that receives
  its requests stays blocked forever. Only the simulator sees goroutines. etcd pull request 18784.
members: [n1]
timeline:
  - at: 0s
    calls:
      - {Watch: {create_request: {key: large}}, window: 65535}
      - 10ms
      - {Watch: stall, window: 65535}
      - {Put: {key: large, value: {bytes: 100000}}, times: 6}
      - {Watch: {create_request: {key: other}}, times: 12, window: 65535}
      - {Watch: {cancel_request: {watch_id: 1}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 2}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 3}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 4}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 5}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 6}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 7}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 8}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 9}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 10}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 11}}, window: 65535}
      - {Watch: {cancel_request: {watch_id: 12}}, window: 65535}
      - 200ms
