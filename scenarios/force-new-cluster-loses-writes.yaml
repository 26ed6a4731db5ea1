version: 2
scenario: force-new-cluster-loses-writes
about: |
  Forcing a new cluster loses acknowledged writes that the surviving member does not have. Two of
  three machines are lost for good. The third one was cut off before that and did not get the newest
  writes. A new cluster forced from it serves again, but without these writes, so the flag is the
  last resort: the new cluster epoch begins after the survivor's last entry. When the other two
  members return after all, they are refused as removed members and exit.
members: {n1: , n2: , n3: }
leader: n1
probe: {put: 500ms, get: 500ms}
timeline:
  - {at: 1s, ctl: put first kept, expect: ok}
  - {at: 3s, partition: [[n3], [n1, n2]], as: cut}
  - {at: 4s, ctl: put second lost, via: n1, expect: ok}
  - {at: 8s, power-off: [n1, n2], as: lost}
  - {heal: cut}
  - {at: 9s, crash: n3}
  - {at: 10s, start: {member: n3, flags: {force-new-cluster: true}}, expect: {lost: ">= 8"}, as: forced}
  - {after: forced + 6s, ctl: get first, via: n3, expect: {stdout: "first\nkept\n"}}
  - {ctl: get second, via: n3, expect: {stdout: ""}}
  - {at: 22s, start: n1, expect: {exit: 0, log: the member has been permanently removed from the cluster, within: 5s}}
  - {at: 23s, start: n2, expect: {exit: 0, log: the member has been permanently removed from the cluster, within: 5s}}
until: 40s
expect:
  - {during: lost .. forced, writes: cannot}
  - {during: forced + 6s .. 21s, writes: must, linearizable-reads: must}
  - {at: end, voters: 1, quorum: 1, leader: n3, keys: {first: kept, second: }}
