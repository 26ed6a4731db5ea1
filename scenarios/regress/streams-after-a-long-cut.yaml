version: 2
scenario: streams-after-a-long-cut
about: |
  After a long partition, the connections of clients stay silent until TCP retransmits. Renewals, locks and watches
  are late then without any fault of the server.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, ctl: lease grant 5, as: g}
  - {at: 2s, ctl: "lease keep-alive ${g.lease}", via: n3}
  - {at: 2s, ctl: lock a, via: n3}
  - {at: 3s, ctl: lock a, via: n2}
  - {at: 3s, ctl: elect e p1, via: n3}
  - {at: 4s, ctl: elect e p2, via: n2}
  - {at: 4s, ctl: elect -l e, via: n3}
  - {at: 4s, ctl: watch k, via: n3}
  - {at: 8s, partition: {isolate: n3}, for: 30s}
  - {every: 1s, ctl: put k v}
until: 80s
