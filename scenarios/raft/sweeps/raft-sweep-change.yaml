version: 2
scenario: raft-sweep-change
about: |
  A membership change or a leadership transfer takes a few round trips, which are long here. At each of them, requests
  reach the leader or a follower, or a lease expires. Silence follows, so no later write finishes what is left pending.
rounds: {cases: 8, from: 2}
vary:
  overlap:   # the change begins 1200ms into the pause
    append: {pause: 1300ms, sent: 10300ms, member: n1}
    expiry: {pause: 0ms, sent: 10200ms, member: n1}
    forwarded: {pause: 1100ms, sent: 10200ms, member: n2}
    commit: {pause: 1500ms, sent: 10500ms, member: n1}
    earlier: {pause: 1100ms, sent: 10200ms, member: n1}
  voters:
    two: {members: 2, far: [n2]}
    three: {members: 3, far: [n2, n3]}
  change:
    remove-follower: {moves: false, command: "member remove ${n2.id}"}
    remove-leader: {moves: false, command: "member remove ${n1.id}"}
    transfer: {moves: true, command: "move-leader ${n2.id}"}
    lost-transfer: {moves: true, command: "move-leader ${n2.id}"}
    promote: {moves: false, command: "member promote ${n4.id}"}
    add: {moves: false, command: "member add n4 --peer-urls=${n4.peer}"}
members: "${members}"
leader: n1
sites: {near: [n1], far: "${far}"}
round-trip: {near <-> far: 200ms}
boot: quick
flags: {heartbeat-interval: 200, election-timeout: 1000, strict-reconfig-check: false}
timeline:
  - {if: change == promote, at: 0s, ctl: "member add n4 --learner --peer-urls=${n4.peer}"}
  - {if: change == promote, start: n4}
  - {if: overlap == expiry, at: 8s, via: n1, calls: [{LeaseGrant: {ID: 7, TTL: 2}}, {Put: {key: a, lease: 7}}]}
  - {if: change == lost-transfer, at: 10s, link: n1 -> n2, messages: timeout-now, loss: 100%, for: 1s}
  # The leader looks for expired leases every 500 ms, so the change has to last that long.
  - {if: overlap == expiry, at: 10250ms, link: far -> n1, delay: 400ms, for: 300ms}
  - {at: 10200ms}
  - {if: change == transfer and overlap == commit, after: 150ms}   # a transfer is over sooner than a change
  - {ctl: "${command} --command-timeout=3s", via: n1}
  - {if: change == add, start: n4}
  - if: overlap != expiry
    at: 9s
    via: ${member}
    calls: [{Status: {}, wait: false}, "${pause}",   # the client has connected by then
            {Put: {key: b}, wait: false, timeout: 10s}, {Range: {key: b}, timeout: 10s}]
  - {at: 26s, ctl: get a z}
reaches:
  - {if: moves == false and overlap != expiry, after: '${sent}', before: 12s,
     when: change(n1) or change(n2) or config.pending}
  - {if: change == transfer, after: '${sent}', before: 12s, when: role(n1) == leader}
  - {if: change == transfer, after: 10200ms, before: 12s, when: election(n2)}
  - {if: change == lost-transfer, after: 10200ms, before: 11s,
     when: 'printed(n1, "sen(ds|t) MsgTimeoutNow") and leader == n1', optional: if-hidden}
  - {if: moves == false and overlap == expiry, after: 10215ms, before: 11s, when: write(n1) and not change(n1),
     optional: true}
  - {if: moves == true and overlap == expiry, after: 10200ms, before: 11s,
     when: 'printed(n1, "failed to revoke lease")', optional: true}
avoid: known-bugs
