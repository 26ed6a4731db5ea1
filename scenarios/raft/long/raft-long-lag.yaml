version: 2
scenario: raft-long-lag
about: |
  A member falls hundreds or thousands of entries behind, beyond the 5,000 that etcd keeps after a snapshot, or more
  bytes than fit into one append. It has to catch up without a further write, also under a new leader or with
  entries of its own to discard. It then carries writes between two bare quorums.
rounds: {cases: 6, from: 2}
vary:
  lag:
    400: {behind: 300, writes: {Put: {key: a}, times: 400, at-once: 100, timeout: 500ms}}
    bytes:
      behind: 4
      writes:
        [{Put: {key: b, value: {bytes: 1200000}}, timeout: 500ms},
         {Put: {key: a, value: {bytes: 400000}}, times: 4, at-once: 4, timeout: 500ms}, {Put: {key: c}, timeout: 500ms}]
    1500: {behind: 1200, writes: {Put: {key: a}, times: 1500, at-once: 100, timeout: 500ms}}
    6500: {behind: 5000, writes: {Put: {key: a}, times: 6500, at-once: 100, timeout: 500ms}}
  cause: [crash, new-leader, stale-tail, lost-appends, slow-link, partition]
members: [n1, n2, n3]
leader: n1
machines: {latency: 5ms}
boot: quick
flags: {heartbeat-interval: 50, election-timeout: 250, snapshot-count: 1000}
timeline:
  - {if: cause == stale-tail, at: 0s, transfer: n3}
  - {if: cause == stale-tail, after: 100ms, link: n3 -> all, messages: append, loss: 100%, as: muted}
  # etcd 3.4 needs a round trip for each stale entry, so more of them would outlast the deadline for catching up.
  - {if: cause == stale-tail, calls: {Put: {key: stale}, times: 50, at-once: 50, timeout: 50ms}, via: n3}
  - {if: cause == stale-tail, partition: {isolate: n3}, as: deposed}
  - {if: cause == stale-tail, when: leader == n1 or leader == n2, within: 20s}
  - {if: cause == crash, at: 0s, crash: n3}
  - {if: cause == partition or cause == new-leader, at: 0s, partition: {isolate: n3}}
  - {if: cause == lost-appends, at: 0s, link: n1 -> n3, messages: append, loss: 100%}
  - {if: cause == slow-link, at: 0s, link: n1 -> n3, rate: 32KiB/s}
  - {calls: "${writes}", via: n1, as: written}
  - {if: cause == lost-appends or cause == slow-link, calls: {Range: {key: a}, timeout: 200ms}, via: n3}
  - {if: cause == new-leader or cause == stale-tail, transfer: follower}
  - {after: 500ms, heal: , as: healed}
  - {if: cause == crash, start: n3}
  - {after: 3s, ctl: get a, via: n3}
  - {when: joined(n3), within: 2m, relay: n3}
reaches:
  - {when: 'commit(leader) > commit(n3) + ${behind}'}
  - {if: lag == 6500 and cause != slow-link, when: 'printed(n3, "applied snapshot")', optional: if-hidden}
  - {if: lag == 6500 and cause == slow-link, when: 'printed(n3, "applied snapshot")', optional: true}
  - {if: cause == stale-tail and lag != 6500, when: truncate(n3)}
  - {if: cause == stale-tail, at: deposed, after: muted, when: write(n3) and leader == n3}
  - {if: cause == new-leader or cause == stale-tail, after: written, before: healed, when: election(n1) or election(n2)}
avoid: known-bugs
