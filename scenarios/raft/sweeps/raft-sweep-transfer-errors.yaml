version: 2
scenario: raft-sweep-transfer-errors
on: sim:etcd
needs: {platform: sim:etcd}
about: |
  Each file operation fails in turn while the leader sends a snapshot, or a follower receives and installs it. The
  member may report the error or exit. After a power failure the follower has to carry writes between two bare quorums.
rounds: {cases: 8, from: 2}
vary:
  work:   # a sender changes no file
    receiver-io: {who: n3, op: any, distinct: true, error: io}
    receiver-full: {who: n3, op: any, distinct: true, error: no-space}
    receiver-read: {who: n3, op: read, distinct: false, error: io}
    sender-read: {who: n1, op: read, distinct: false, error: io}
  point: 1..42
sweep: point
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 20}
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: old}}, {Put: {key: deleted}}], via: n3}
  - {link: all <-> n3, messages: all, loss: 100%, as: cut}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 600}}, {Put: {key: l, lease: 7}}, {DeleteRange: {key: deleted}},
             {Put: {key: a}, times: 27, at-once: 4}], via: n1}
  - {after: 120ms, crash: [n1, n2], for: 5ms, as: restart}   # etcd before 3.5.13 drops entries only at a restart
  - {after: restart.end, when: joined(n1) and joined(n2), within: 20s, transfer: n1}
  - {after: 150ms, as: ready}
  - {after: ready + 1ms, heal: cut}
  # The other threads come to rest during the pause, so the error hits the paused call.
  - {after: ready, as: point, for: 10ms,
     pause: {member: "${who}", op: "${op}", file: member, distinct: "${distinct}", nth: "${point}", within: 500ms}}
  - {after: point + 9999us, disk: {member: "${who}", fail: {op: any, error: "${error}"}}, for: 20ms, as: error}
  - {after: error.end + 300ms, calls: {Put: {key: b}, times: 4, timeout: 200ms}}
  - {after: 150ms, relay-part: check}   # a member that still runs has to serve, before a restart cures a hang
  - {power-off: all, optional: true}
  - {after: 50ms, start: all}
  # The first power failure has missed a member that had exited.
  - {after: 400ms, power-off: "${who}"}
  - {after: 50ms, start: all}
  - {after: 500ms, relay: n3}
reaches:
  - {at: point}
  - {after: ready, when: snapshot(n3)}
avoid: known-bugs
