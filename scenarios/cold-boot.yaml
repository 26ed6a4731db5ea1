version: 2
scenario: cold-boot
about: Three members are started one by one. The second one makes a quorum, and the third one has to catch up.
members: [n1, n2, n3]
boot: cold
flags: {election-timeout: 500, heartbeat-interval: 50}
probe: {put: 100ms, get: 100ms, get-serializable: 100ms}
timeline:
  - {at: 1s, start: n1}
  - {at: 2s, ctl: put x 1, expect: ok}
  - {at: 3s, start: n2, as: two}
  - {when: leader != none and stable(2s), within: 8s}
  - {ctl: put x 1, expect: ok}
  - {ctl: get x, via: n3, expect: {error: context deadline exceeded, took: 4.9s..5.1s}}
  - {start: n3}
  - {after: 4s, ctl: "get x", via: n3, expect: {stdout: "x\n1\n"}}
  - {ctl: [put, "a b", "c d"], expect: ok}
  - {ctl: 'get "a b" --print-value-only', expect: {stdout: "c d\n"}}
expect:
  - {during: 0s .. two, writes: cannot}
