version: 2
scenario: etcd-stream-mixes-revisions
on: sim:etcd
about: |
  A negative revision asks for the newest one, as 0 does. But a RangeStream then reads each chunk at the revision that
  is the newest at that moment. Here, large values delay the last chunk. Since etcd 3.7.0.
members: [n1]
load: {mix: {put: 1}, keys: 100, rate: 500/s open}
timeline:
  - at: 500ms
    calls:
      - Put: {key: a, value: {text: x, bytes: 1000000}}
  - calls:
      - {RangeStream: {key: a, range_end: z, revision: -1}, window: 65535, times: 5}
until: 1s
