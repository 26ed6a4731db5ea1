version: 2
scenario: initial-check-with-a-paused-peer
about: |
  Two members restart, and the third is paused before it responds to their initial corruption checks. The two are a
  quorum, and must serve without waiting for its response.
members: [n1, n2, n3]
flags: {heartbeat-interval: 30, election-timeout: 150, experimental-initial-corrupt-check: true}
probe: {put: 200ms}
timeline:
  - {at: 0s, crash: [n1, n2], for: 100ms}
  - {at: 150ms, pause: n3, for: 6s}
until: 7s
