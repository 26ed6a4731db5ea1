version: 2
scenario: restart-while-stalled
about: |
  A stalled member is restarted, which many try first. It makes things worse: a member serves only
  once it has published itself through Raft, so from then on it answers not even serializable reads.
members: {node01: {peer: 192.168.0.61:2380}}
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add infra2 --peer-urls=http://10.0.1.11:2380", expect: ok, as: added}
  - {when: leader == none, within: 5s}
  - {at: 6s, ctl: get color --consistency=s, expect: {stdout: "color\nblue\n"}}
  - {at: 8s, stop: node01, as: stopped}
  - {at: 10s, start: node01, as: restarted}
  - {at: 12s, ctl: get color --consistency=s, expect: {error: context deadline exceeded}}
  - {at: 13s, ctl: member list, expect: {error: context deadline exceeded}}
  - {at: 24s, start: infra2, as: started}
  - {after: started + 5s, ctl: put color green, expect: ok}
  - {at: 31s, ctl: get color, expect: {stdout: "color\ngreen\n"}}
until: 36s
expect:
  - {during: added + 100ms .. started, writes: cannot, linearizable-reads: cannot}
  - {during: added + 100ms .. 8s, serializable-reads: must}
  - {during: stopped .. started, serializable-reads: cannot}
  - {during: started + 4s .. 36s, writes: must, serializable-reads: must}
  - {at: end, voters: 2, quorum: 2}
