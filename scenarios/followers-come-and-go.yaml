version: 2
scenario: followers-come-and-go
about: |
  One of three members is unavailable at a time: crashed, without power, paused, partitioned, or
  stopped; and in the end all at once. Writes continue while a quorum with a leader is left.
members: [n1, n2, n3]
leader: n1
probe: {put: 50ms, get: 50ms, get-serializable: 50ms}
timeline:
  - {at: 1s, crash: n2, for: 1s, as: a}
  - {after: a.end + 2s, crash: n3, for: 500ms, as: b}
  - {after: b.end + 2s, power-off: n2, for: 1s, as: c}
  - {after: c.end + 1s, pause: n3, for: 2s, as: d}
  - {after: d.end + 4s, partition: {isolate: n2}, for: 2s, as: e}
  - {after: e.end + 5s, partition: {isolate: leader}, for: 2s, as: f}
  - {after: f.end + 5s, stop: n1, for: 1s, as: g}
  - {after: g.end + 5s, crash: [n1, n2, n3], for: 1s, as: h}
  - {after: h.end + 5s, partition: [[n1], [n2, n3]], keep: clients, for: 3s, as: i}
until: 60s
expect:
  - {at: end, voters: 3, quorum: 2}
