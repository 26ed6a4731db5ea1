version: 2
scenario: etcd-election-without-lease
on: sim:etcd
about: |
  The lease of a candidate in an election expires, which deletes its key. When the leader leaves, the
  candidate is told that it has won, although others can win too. 3.4.23 and 3.5.16 do this.
members: [n1]
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 1, TTL: 60}}, {Campaign: {name: job, lease: 1}}], as: won}
  - {calls: [{LeaseGrant: {ID: 2, TTL: 2}}, {Campaign: {name: job, lease: 2}}]}
  - {after: won + 3500ms, ctl: get job --prefix --keys-only}
  - {calls: {LeaseRevoke: {ID: 1}}}
