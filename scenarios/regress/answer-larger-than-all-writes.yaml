version: 2
scenario: answer-larger-than-all-writes
about: |
  A transaction reads a large value 16 times, over a connection with a narrow window. The limit for a call allowed for
  the transfer of all that had been written, but not for a larger response.
members: [n1]
machines: {latency: 5ms}
flags: {election-timeout: 250, heartbeat-interval: 50}
timeline:
  - {at: 1s, calls: {Put: {key: a, value: {text: x, bytes: 1000000}}}, expect: ok}
  - at: 12s
    calls:
      window: 65535
      Txn: {success: [&r {request_range: {key: a}}, *r, *r, *r, *r, *r, *r, *r, *r, *r, *r, *r, *r, *r, *r, *r]}
    expect: ok
until: 20s
