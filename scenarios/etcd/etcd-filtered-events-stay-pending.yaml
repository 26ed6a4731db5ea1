version: 2
scenario: etcd-filtered-events-stay-pending
on: sim:etcd
about: |
  A watch filters out puts. etcd counts their events as pending and never sends them, so the gauge
  etcd_debugging_mvcc_pending_events_total does not return to 0.
members: [n1]
timeline:
  - at: 0s
    calls:
      - {Watch: {create_request: {key: a, filters: [NOPUT]}}}
      - 100ms
      - {Put: {key: a, value: x}, times: 3}
audit: full
