version: 2
scenario: etcd-stream-sorts-each-chunk
on: sim:etcd
about: |
  A RangeStream with a sort target but no sort order sorts each chunk by itself, and continues after the chunk's last
  key. It omits the key a, and repeats others. Since etcd 3.7.0.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: k}
      - Put: {key: j}
      - Put: {key: i}
      - Put: {key: h}
      - Put: {key: g}
      - Put: {key: f}
      - Put: {key: e}
      - Put: {key: d}
      - Put: {key: c}
      - Put: {key: b}
      - Put: {key: a}
  - calls:
      - RangeStream: {key: a, range_end: z, sort_target: MOD}
