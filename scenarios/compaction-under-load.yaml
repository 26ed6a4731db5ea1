version: 2
scenario: compaction-under-load
about: |
  After a compaction is applied, every member refuses to read the older revisions. Each member
  deletes their data in the background, and no request waits for that. Members that were down or were
  killed during this work have deleted less data, but have the same state. The writes that are
  checked go through n1, because a write that is in flight to a member that crashes may fail.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 8, mix: {put: 6, delete: 1, get: 1, get-serializable: 1}, rate: 600/s, keys: {count: 20}, values: 64B}
  - {clients: 1, mix: {put: 1}, rate: 4/s open, session: fresh, endpoints: [n1]}
timeline:
  - {at: 3s, ctl: get some --rev=2, expect: ok}
  - {compact: newest, expect: ok, as: first}
  - {ctl: get some --rev=2, expect: {error: required revision has been compacted, outcome: refused}}
  - {after: first + 300ms, ctl: get some --rev=2 --consistency=s, via: n3,
     expect: {error: required revision has been compacted, outcome: refused}}
  - {compact: 2, expect: {error: required revision has been compacted, outcome: refused}}
  - {ctl: compaction 1000000, expect: {error: required revision is a future revision, outcome: refused}}
  - {at: 5s, crash: n3, for: 4s, as: away}
  - {at: 7s, ctl: compaction --physical 1500, expect: ok}
  - {at: 11s, compact: newest - 50, expect: ok, as: third}
  - {after: third, crash: n2, for: 500ms, as: killed}
  - {after: killed.end + 1s, compact: newest, expect: ok}
until: 15s
expect:
  - {during: 0s .. 15s, writes: must}
