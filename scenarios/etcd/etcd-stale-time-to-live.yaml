version: 2
scenario: etcd-stale-time-to-live
on: sim:etcd
about: |
  A partitioned leader says that a lease is alive after its successor has revoked it. LeaseTimeToLive asks no quorum.
  The longer election timeout of n1 only widens the window before it steps down.
members: {n1: {flags: {election-timeout: 3500}}, n2: , n3: }
leader: n1
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}], via: n1}
  - {at: 1s, partition: {isolate: n1}, for: 4s}
  - {at: 4s, calls: [{LeaseRevoke: {ID: 7}}], via: n2}
  - {calls: [{LeaseTimeToLive: {ID: 7}}], via: n1}
