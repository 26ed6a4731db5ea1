version: 2
scenario: etcd-no-leader-with-quorum
on: sim:etcd
about: |
  Without pre-vote, a member with an older log and a shorter election timeout keeps starting elections.
  Each new term restarts the timer of the only member that could win, so a quorum runs without a leader.
  3.4.23 and 3.5.16 do this; equal timeouts or pre-vote prevent it.
members: {n1: , n2: , n3: {flags: {election-timeout: 400, heartbeat-interval: 40}}}
leader: n1
flags: {pre-vote: false}
probe: {put: 500ms}
timeline:
  - {at: 500ms, partition: n1 -> n3}
  - {ctl: put a 1, via: n1}
  - {power-off: n1}
until: 16s
settle: none
