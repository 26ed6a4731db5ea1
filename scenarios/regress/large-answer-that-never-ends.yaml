version: 2
scenario: large-answer-that-never-ends
about: |
  A client gives up while it receives a transaction that reads a large value 20 times. The journal has no response
  whose size would explain the time, but the member has not stalled.
members: [n1]
machines: {latency: 40ms}
flags: {election-timeout: 500, heartbeat-interval: 50}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {text: x, bytes: 300000}}}, as: written}
  - after: written
    calls: {window: 65535, timeout: 3s, Txn: {success: [
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
    ]}}
    expect: {error: deadline}
until: 6s
