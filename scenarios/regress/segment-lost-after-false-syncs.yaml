version: 2
scenario: segment-lost-after-false-syncs
about: |
  A member's disk acknowledges fsyncs without persisting data. After a power failure, old segments of the log are
  there again, but not all of them, so the member would rightly refuse to start. The others must make progress alone.
members: [n1, n2, n3]
flags: {wal-segment-bytes: 4096, snapshot-count: 100, experimental-snapshot-catchup-entries: 20}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
load:
  - clients: 2
    mix: {put: 100}
    keys: {count: 10}
    values: 10B..1KiB
    rate: 100/s
timeline:
  - {at: 500ms, ctl: "member update --peer-urls=${n2.peer} ${n2.id}"}
  - {at: 800ms, ctl: "member update --peer-urls=${n3.peer} ${n3.id}"}
  - {at: 1s, disk: {member: n1, lie: true}}
  - {at: 4500ms, power-off: n1}
until: 5s
