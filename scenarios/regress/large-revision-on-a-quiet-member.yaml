version: 2
scenario: large-revision-on-a-quiet-member
about: |
  One request deletes large values on a member without other work. A watch must get them as fast as its client reads,
  and not a piece for each heartbeat.
members: [n1]
flags: {heartbeat-interval: 1000, election-timeout: 10000}
load:
  requests:
    - {at: 100ms, client: 1, put: 8, bytes: 70000}
    - {at: 110ms, client: 1, put: 1, bytes: 70000}
    - {at: 120ms, client: 1, put: 2, bytes: 70000}
    - {at: 130ms, client: 1, put: 3, bytes: 70000}
    - {at: 140ms, client: 1, put: 4, bytes: 70000}
    - {at: 150ms, client: 1, put: 5, bytes: 70000}
    - {at: 160ms, client: 1, put: 6, bytes: 70000}
    - {at: 170ms, client: 1, put: 7, bytes: 70000}
timeline:
  - at: 1s
    calls:
      - Watch: {create_request: {key: load, range_end: loae, prev_kv: true}}
      - 50ms
      - DeleteRange: {key: load, range_end: loae}
      - 200ms
    expect: {contains: '"events"'}
