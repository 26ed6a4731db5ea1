version: 2
scenario: stall-cure-force-new-cluster
about: |
  The cluster of two-member-stall is recovered by forcing a new cluster. Its running member is
  started again with --force-new-cluster: it drops uncommitted entries, makes itself the only
  member, and serves again with all its data, its ID and the cluster's ID. No data is lost,
  because the member that was never started has none. The next start is without the flag, and
  members can be added again.
members: {node01: {peer: 192.168.0.61:2380}}
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add infra2 --peer-urls=http://10.0.1.11:2380", expect: ok, as: added}
  - {when: leader == none, within: 5s}
  - {after: 100ms, ctl: put color red, expect: {error: context deadline exceeded, outcome: unknown}}
  - {at: 10s, ctl: "member remove ${infra2.id}", expect: {error: context deadline exceeded}}
  - {at: 16s, crash: node01}
  - {at: 17s, start: {member: node01, flags: {force-new-cluster: true}}, expect: {lost: 0}, as: forced}
  - {after: forced + 5s, ctl: get color, expect: {stdout: "color\nblue\n"}}
  - {at: 24s, ctl: put color green, expect: ok}
  - {at: 28s, crash: node01}
  - {at: 29s, start: node01, as: again}
  - {after: again + 6s, ctl: "member add infra3 --peer-urls=http://10.0.1.12:2380", expect: ok}
  - {after: 100ms, start: infra3}
until: 45s
expect:
  - {during: added + 100ms .. forced, writes: cannot, linearizable-reads: cannot}
  - {during: forced + 5s .. 28s, writes: must, linearizable-reads: must}
  - {during: 40s .. 45s, writes: must}
  - {at: end, voters: 2, quorum: 2, leader: node01, keys: {color: green}}
