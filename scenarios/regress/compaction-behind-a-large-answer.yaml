version: 2
scenario: compaction-behind-a-large-answer
about: |
  A client with a small window needs seconds to receive a transaction that reads a large value 20 times. The member
  keeps the compacted records for that response, so its compaction has not stalled.
members: [n1]
machines: {latency: 20ms}
load: {mix: {put: 1}, rate: 10/s open}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {text: x, bytes: 300000}}}, as: written}
  - after: written
    calls: {window: 65535, Txn: {success: [
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
      {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}}, {request_range: {key: a}},
    ]}}
    as: read
  - {after: written + 300ms, ctl: del a}
  - {after: written + 500ms, compact: newest}
until: 6s
