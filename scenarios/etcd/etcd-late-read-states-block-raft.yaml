version: 2
scenario: etcd-late-read-states-block-raft
on: sim:etcd
about: |
  A follower repeats its ReadIndex request every 500 ms while the leader is paused, and then gets all the responses. Its
  read loop takes the first one. The Raft loop waits up to 1 s to pass on each further one, and so does the next write.
  Before the fix of stale-read, the repeated requests had one ID, and the leader responded once.
members: [n1, n2, n3]
leader: n1
flags: {election-timeout: 5000}
timeline:
  - {at: 100ms, pause: n1, for: 2200ms}
  - {at: 110ms, ctl: get a, via: n2}
  - {after: 100ms, ctl: put a 1, via: n2, expect: {took: <= 500ms}}
