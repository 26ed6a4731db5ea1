version: 2
scenario: two-members-one-dead
about: |
  Two members are less available than one: if either fails, the cluster stops, and the failed member
  cannot be removed, because that needs a quorum. To recover, start it again.
members: [n1, n2]
leader: n1
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, power-off: n2, as: died}
  - {when: leader == none, within: 5s}
  - {at: 8s, ctl: "member remove ${n2.id}", expect: {error: context deadline exceeded}}
  - {at: 14s, ctl: get color --consistency=s, expect: {stdout: "color\nblue\n"}}
  - {at: 20s, start: n2, as: back}
  - {after: back + 5s, ctl: put color green, expect: ok}
until: 30s
expect:
  - {during: died + 100ms .. back, writes: cannot, linearizable-reads: cannot, serializable-reads: must}
  - {during: back + 4s .. 30s, writes: must}
  - {at: end, voters: 2, quorum: 2}
