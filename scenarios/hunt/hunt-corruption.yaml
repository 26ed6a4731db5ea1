version: 2
scenario: hunt-corruption
on: sim:etcd
about: |
  A value in the database of a follower becomes corrupt. Despite one fault, the periodic check has to raise the CORRUPT
  alarm, which stops all writes. The operator then removes the member and disarms the alarm.
leader: n1
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, experimental-corrupt-check-time: 1s,
        experimental-initial-corrupt-check: false, strict-reconfig-check: false}
configuration: random
timeline:
  - {at: 0s, calls: {Put: {key: large, value: {bytes: 200000}}}}
  - {at: 900ms, disk: {member: n3, rot: {file: snap/db, offset: 128KiB}}}
  - {at: 12s, ctl: alarm list, via: n1, expect: {contains: CORRUPT}}
  - {ctl: put refused 1, via: n1, expect: {error: corrupt cluster}}
  - {stop: n3}
  - {after: 2s, ctl: "member remove ${n3.id}", via: n1, expect: ok}
  - {ctl: alarm disarm, via: n1, expect: ok}
  - {ctl: put accepted 1, via: n1, expect: ok}
nemesis:
  failpoints: {once: 900ms..2s, chance: 5%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(all, "found hash mismatch|hashes must match")
avoid: known-bugs
audit: one-voter
gc: rare
