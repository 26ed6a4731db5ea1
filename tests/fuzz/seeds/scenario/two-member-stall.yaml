version: 2
scenario: two-member-stall
about: |
  A one-member cluster adds a member that nobody starts. Quorum is 2 from the commit of that change:
  writes, linearizable reads and every cure by a member command stop. Starting the member ends it.
members: {node01: {peer: 192.168.0.61:2380}}
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add infra2 --peer-urls=http://10.0.1.11:2380", expect: ok, as: added}
  - {after: added, ctl: "member add infra3 --peer-urls=http://10.0.1.12:2380",
     expect: {error: "etcdserver: re-configuration failed due to not enough started members"}}
  - {when: leader == none, within: 5s}
  - {after: 100ms, ctl: put color red, expect: {error: context deadline exceeded, outcome: unknown}}
  - {at: 14s, ctl: get color --consistency=s, expect: {stdout: "color\nblue\n"}}
  - {at: 15s, ctl: "member remove ${infra2.id}", expect: {error: context deadline exceeded}}
  - {at: 25s, start: infra2, as: started}
  - {after: started + 5s, ctl: put color green, expect: ok}
until: 35s
expect:
  - {during: added + 100ms .. started, writes: cannot, linearizable-reads: cannot, serializable-reads: must}
  - {during: started + 4s .. 35s, writes: must}
  - {at: end, voters: 2, quorum: 2}
