version: 2
scenario: raft-long-snapshot
about: |
  A follower gets megabytes and over 15,000 versions of keys in a snapshot, while a client watches them there. The
  transfer may take many seconds, or be the second one from that leader. It then carries writes between two quorums.
rounds: {cases: 1, from: 2}
vary:
  transfer: [slow, second, plain]
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 100, election-timeout: 500, snapshot-count: 500}
timeline:
  - {if: transfer == second, at: 0s, crash: n3}
  - {if: transfer == second, calls: {Put: {key: a}, times: 5600, at-once: 100}, via: n1}
  - {if: transfer == second, after: 500ms, start: n3}
  - {if: transfer == second, after: 35s}   # etcd keeps its log for 30 s after it has sent a snapshot
  - {after: 1ms, link: all <-> n3, messages: all, loss: 100%, as: cut}
  - {after: cut, calls: [{Watch: {create_request: {key: b}}}, 30s], via: n3}
  - after: cut
    via: n1
    calls:
      Txn: {success: [{request_put: {key: b}}, {request_put: {key: c}}, {request_put: {key: d, value: {bytes: 900}}}]}
      times: 5600
      at-once: 100
  - {after: 500ms, heal: cut, as: healed}
  - {if: transfer == slow, link: n1 -> n3, rate: 1MiB/s}
  - {when: joined(n3) and commit(n3) == commit(n1), within: 2m, heal: }
  - {after: 2s, calls: [{Put: {key: c}}, {Put: {key: d}}, {Range: {key: a, range_end: z}}], via: n3, optional: true}
  - {relay: n3}
reaches:
  - {if: transfer == second, before: cut, when: 'printed(n3, "applied snapshot")', optional: if-hidden}
  - {if: transfer != slow, after: cut, when: 'printed(n3, "applied snapshot")', optional: if-hidden}
  - {if: transfer == slow, after: healed + 3s, when: 'printed(n3, "applied snapshot")', optional: true}
avoid: known-bugs
