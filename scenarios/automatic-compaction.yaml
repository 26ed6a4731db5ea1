version: 2
scenario: automatic-compaction
about: |
  With `auto-compaction-retention: 10m` the leader compacts every ten minutes, at the revision of about ten minutes
  ago. Every member notes the revisions, so a new leader continues within a minute. The load writes two revisions
  a second, so revision 1000 is from the ninth minute.
members: [n1, n2, n3]
leader: n1
flags: {auto-compaction-mode: periodic, auto-compaction-retention: 10m}
load: {clients: 1, mix: {put: 1}, rate: 2/s open}
timeline:
  - {at: 19m, ctl: get some --rev=100, expect: ok}
  - {at: 21m, ctl: get some --rev=500, expect: {error: required revision has been compacted, outcome: refused}}
  - {ctl: get some --rev=1400, expect: ok}
  - {at: 25m, transfer: n2, expect: ok}
  - {at: 27m, ctl: get some --rev=1400, expect: {error: required revision has been compacted, outcome: refused}}
  - {ctl: get some --rev=2200, expect: ok}
until: 28m
