version: 2
scenario: stall-in-three
about: |
  Three members can stall, too, but later. An added member that is never started makes four voters and a
  quorum of 3. Now all three running members are needed, and the next crash, harmless before, stops writes.
members: [n1, n2, n3]
leader: n1
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok, as: added}
  - {at: 6s, ctl: put color red, expect: ok}
  - {at: 8s, crash: n3, as: crashed}
  - {when: leader == none, within: 5s}
  - {after: 100ms, ctl: put color green, expect: {error: context deadline exceeded, outcome: unknown}}
  - {at: 20s, ctl: "member remove ${n4.id}", expect: {error: context deadline exceeded}}
  - {at: 30s, start: n4, as: started}
  - {after: started + 5s, ctl: put color white, expect: ok}
until: 40s
expect:
  - {during: 0s .. crashed, writes: must}
  - {during: crashed + 100ms .. started, writes: cannot, linearizable-reads: cannot, serializable-reads: must}
  - {during: started + 4s .. 40s, writes: must}
  - {at: end, voters: 4, quorum: 3}
