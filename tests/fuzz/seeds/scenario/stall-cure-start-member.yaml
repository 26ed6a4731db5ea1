version: 2
scenario: stall-cure-start-member
about: |
  The cure of the two-member stall that loses nothing: start the added member with the settings that
  `member add` printed. What the old leader had accepted before it stepped down takes effect then.
members: {node01: {peer: 192.168.0.61:2380}}
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add infra2 --peer-urls=http://10.0.1.11:2380", expect: ok, as: added}
  # node01 still leads: it takes this one into its log, and cannot commit it alone.
  - {after: added, ctl: put color red, expect: {error: context deadline exceeded, outcome: unknown}}
  - {when: leader == none, within: 5s}
  - {at: 9s, ctl: get color --consistency=s, expect: {stdout: "color\nblue\n"}}
  - {at: 10s, start: infra2, as: started}
  - {when: leader != none and voters == 2, within: 5s}
  - {after: started + 5s, ctl: get color, expect: {stdout: "color\nred\n"}}
  - {at: 16s, ctl: put color green, expect: ok}
  - {at: 17s, ctl: get color, via: infra2, expect: {stdout: "color\ngreen\n"}}
  - {at: 18s, ctl: member list, expect: {contains: ["started, node01", "started, infra2"]}}
until: 25s
expect:
  - {during: added + 100ms .. started, writes: cannot, linearizable-reads: cannot, serializable-reads: must}
  - {during: started + 4s .. 25s, writes: must, linearizable-reads: must}
  - {at: end, voters: 2, quorum: 2}
