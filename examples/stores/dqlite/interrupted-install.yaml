version: 2
scenario: dqlite-interrupted-install
on: sim:store
about: |
  dqlite loses an acknowledged write, although processes are only killed. n3 is killed after it has stored the leader's
  snapshot, and before it removes its old segment. It then acknowledges a write, and drops it at its next start. The
  leader hands over only because it would wait 30 s for n3's response to the snapshot.
members: [n1, n2, n3]
timeline:
  - {at: 0s, crash: n3}
  - {after: 1500ms, repeat: {times: 130, steps: [{ctl: "put old ${round}"}]}}
  - {after: 3s, start: n3}
  - {crash: {member: n3, op: remove, file: 0000000000000001-}, for: 100ms}
  - {after: 1s, ctl: "move-leader ${n2.id}"}
  - {after: 1s, crash: n1}
  - {ctl: put new 1, expect: ok}
  - {after: 100ms, crash: [n2, n3]}
  - {after: 100ms, start: [n1, n3]}
  - {after: 3s, start: n2}
