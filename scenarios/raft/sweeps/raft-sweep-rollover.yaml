version: 2
scenario: raft-sweep-rollover
on: sim:etcd
about: |
  The leader fills its first WAL segment and begins the next. At each of its file operations it crashes, loses
  power, or is paused during commands or an election. Only the election has followers.
rounds: {cases: 4, from: 2}
vary:
  how:
    power-off: {voters: 1}
    crash: {voters: 1}
    commands: {voters: 1}
    election: {voters: 3}
  point: 1..24
sweep: point
members: "${voters}"
leader: n1
boot: quick
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 30, wal-segment-bytes: 4000000}
timeline:
  - {at: 0s, calls: {Put: {key: b}, times: 30, at-once: 10}, via: n1}   # for a snapshot
  - {calls: {DeleteRange: {key: {text: a, bytes: 1000000}}, times: 3}, via: n1}   # only in the WAL
  - {after: 200ms, as: ready}
  - {after: ready + 1ms, calls: {Put: {key: a, value: {bytes: 1000000}}, timeout: 1s}, via: n1}
  - {if: how == power-off, after: ready, as: point, for: 50ms,
     power-off: &point {member: n1, op: any, file: wal, distinct: true, nth: "${point}", within: 300ms}}
  - {if: how == crash, after: ready, as: point, for: 50ms, crash: *point}
  - {if: how == commands, after: ready, as: point, for: 300ms, pause: *point}
  - {if: how == election, after: ready, as: point, for: 1200ms, pause: *point}
  - {if: how == commands, after: point, calls: [{Put: {key: b}, wait: false}, {Defragment: {}}]}
  - {if: how == election, after: point, partition: {isolate: n1}, for: 1s}
  - {after: point.end + 500ms, calls: {Put: {key: c, value: {bytes: 1000000}}, timeout: 1s}}   # if the first is lost
  - {after: point.end + 1s, relay: n1}
reaches:
  - {at: point, when: 'not printed(n1, "created a new WAL segment")'}
  - {after: point, when: 'printed(n1, "created a new WAL segment")'}
  - {if: how == election, after: point, before: point.end, when: election(n2) or election(n3)}
  - {if: how == commands, after: point, before: point.end, when: 'printed(n1, "starting defragment")'}
avoid: known-bugs
