version: 2
scenario: only-the-newest-log-can-win
about: |
  Three of five members run again after a crash. Only n1 can win an election, because its log has an entry
  that the other two lack, but they campaign sooner. Without pre-vote, each of their campaigns restarted the
  election timeout of n1, so that it never campaigned and the cluster had no leader.
members: [n1, n2, n3, n4, n5]
flags: {pre-vote: false}
leader: n1
timeline:
  - {at: 1s, partition: {isolate: n1}, keep: clients, for: 500ms}
  - {at: 1.1s, ctl: put x 1, via: n1}
  - {at: 1.4s, power-off: [n1, n2, n3, n4, n5]}
  - {at: 2s, start: n1}
  - {at: 2s, start: {member: n2, flags: {election-timeout: 300, heartbeat-interval: 50}}}
  - {at: 2s, start: {member: n3, flags: {election-timeout: 300, heartbeat-interval: 50}}}
  - {at: 8s, ctl: put y 2, via: n1, expect: ok}
  - {ctl: get x, via: n1, expect: {stdout: "x\n1\n"}}
until: 12s
