version: 2
scenario: raft-snapshot-crash-points
on: sim:etcd
about: |
  A follower crashes at the first fsync after a snapshot has arrived, in the next attempt at the second, and so on. It has
  to restart from each state in which the installation can leave its files.
vary:
  fsyncs:   # the second one is that of the .snap file, if etcd writes one
    four: {second: {member: n3, op: sync, file: .snap}}
    three: {second: {member: n3, op: sync, nth: 2}}
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, crash: n3}
  - {calls: {Put: {key: a}, times: 20}, via: n1}
  - {after: 150ms, crash: [n1, n2], for: 5ms}   # etcd before 3.5.13 drops entries only at a restart
  - {after: 500ms, start: n3}
  - {when: snapshot(n3) or joined(n3), within: 10s, crash: {member: n3, op: sync, nth: 1}, for: 5ms, as: first}
  - {when: snapshot(n3) or joined(n3), within: 10s, crash: "${second}", for: 5ms, as: second}
  - {when: snapshot(n3) or joined(n3), within: 10s, crash: {member: n3, op: sync, nth: 3}, for: 5ms, as: third}
  - {if: fsyncs == four, when: snapshot(n3) or joined(n3), within: 10s, crash: {member: n3, op: sync, nth: 4}, for: 5ms,
     as: fourth}
reaches:
  - {at: first, when: snapshot(n3)}
  - {at: second, after: first, when: snapshot(n3)}
  - {at: third, after: second, when: snapshot(n3)}
  - {if: fsyncs == four, at: fourth, after: third, when: snapshot(n3)}
avoid: known-bugs
until: 2s
