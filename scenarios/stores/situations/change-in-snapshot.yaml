version: 2
scenario: stores-change-in-snapshot
about: |
  A member misses the removal of a voter and many writes, so it learns of both from a snapshot. It restarts, and is
  then needed for the quorum of the new configuration. The driver needs `remove` and `snapshot_received`.
members: [n1, n2, n3, n4]
load: {name: once, clients: 4, mix: {put: 1}, rate: 20/s, keys: {count: 100000}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 0s, calls: [{Put: {key: changed, value: old}}, {Put: {key: deleted, value: old}}], via: n3}
  - {crash: n3, as: away}
  - {after: 1ms, when: leader != none, within: 60s}
  - {after: 1s, ctl: "member remove ${n4.id}"}
  - {calls: [{Put: {key: changed, value: new}}, {DeleteRange: {key: deleted}, optional: true}]}
  - {calls: {Put: {key: filler, value: x}, times: snapshot-writes}}
  - {after: 6s, start: n3, as: back}
  - {after: 3s, ctl: get changed, via: n3}   # before a restart rebuilds its state
  - {ctl: get deleted, via: n3}
  - {crash: n3, for: 10ms..300ms, as: restart}
  - {after: restart.end, crash: n1, for: 1s, until-recovered: true, as: needed}
  - {after: needed.end}
reaches:
  - {before: back, when: voters == 3}
  - {after: back, when: snapshot(n3)}
