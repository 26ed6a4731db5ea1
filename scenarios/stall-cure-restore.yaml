version: 2
scenario: stall-cure-restore
about: |
  The two-member stall is resolved by a snapshot restore. A stalled member still sends its snapshot,
  because that needs no quorum. A new single-member cluster is restored from it on the same machine,
  with all keys and another cluster ID. The old data directory is unchanged. If it is started by
  mistake, its member stalls as before, and the new cluster refuses its connections.
members: {node01: {peer: 192.168.0.61:2380}}
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add infra2 --peer-urls=http://10.0.1.11:2380", expect: ok, as: added}
  - {when: leader == none, within: 5s}
  - {at: 6s, ctl: put color red, expect: {error: context deadline exceeded, outcome: unknown}}
  - {at: 12s, ctl: snapshot save rescue.db, host: node01, expect: ok}
  - {at: 13s, crash: node01}
  - {at: 14s, host: node01, ctl: "snapshot restore rescue.db --name node01 --data-dir rescued --initial-advertise-peer-urls ${node01.peer} --initial-cluster node01=${node01.peer} --initial-cluster-token rescued", expect: ok}
  - {at: 15s, start: {member: node01, data: rescued}, expect: {lost: 0}, as: cured}
  - {after: cured + 5s, ctl: get color, expect: {stdout: "color\nblue\n"}}
  - {ctl: put color green, expect: ok}
  - {at: 27s, ctl: member list, expect: {contains: "started, node01"}}
  - {ctl: "member add infra3 --peer-urls=http://10.0.1.12:2380", expect: ok}
  - {after: 100ms, start: infra3}
until: 40s
expect:
  - {during: added + 100ms .. cured, writes: cannot, linearizable-reads: cannot}
  - {during: cured + 5s .. 27s, writes: must, linearizable-reads: must}
  - {during: 34s .. 40s, writes: must}
  - {at: end, voters: 2, quorum: 2, keys: {color: green}}
