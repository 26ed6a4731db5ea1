version: 2
scenario: initial-check-after-interrupted-compaction
about: |
  A member restarts during a long compaction. Its initial corruption check waits for that compaction, which must not
  pause for clients while the member serves none.
members: [n1]
flags: {heartbeat-interval: 30, election-timeout: 150, experimental-compaction-batch-limit: 1,
        experimental-initial-corrupt-check: true}
probe: {get: 200ms}
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 1000, at-once: 100}, expect: ok}
  - {compact: newest}
  - {after: 200ms, crash: n1, for: 100ms}
until: 4s
