version: 2
scenario: new-authority
on: sim:etcd
about: >
  How do I replace the CA of my certificates without an outage? Run it with `--on etcd`, or with `--on sim:etcd`,
  where only members use TLS.
answer: >
  First all trust both CAs, then all get new certificates, then all drop the old CA. etcd loads its CA bundle only at
  startup, so the first and the last stage each need a rolling restart, and that is all it costs: on etcd 3.4.23, writes
  wait for at most 0.6 s. If the first restart is forgotten, or the certificates come first, new clients are refused at
  once, while open connections hide the error. The first member that restarts cannot return, and the second takes the
  quorum with it until both have elected a leader of their own: 3 to 4 s without writes for connected clients, and 11 to
  14 s for new ones.
members: 3
leader: n1
tls: where-possible
vary:
  order: [right, no-restart, certificates-first]
load:
  - {name: connected, mix: {put: 1}, rate: 10/s open, timeout: 1s}
  - {name: connecting, mix: {put: 1}, rate: 2/s open, timeout: 1s, session: fresh}
timeline:
  - {at: 1s, if: order != certificates-first, trust: {member: [all, clients], authorities: [old, new]}}
  - {if: order == right, rolling-restart: all}
  - {after: 1s, renew-certificate: {member: [all, clients], authority: new}}
  - {after: 3s, trust: {member: [all, clients], authorities: new}}
  - {if: order == right, rolling-restart: all}
  - {if: order != right, restart: n3}
  - {if: order != right, after: 5s, restart: n2}
  - {if: order != right, after: 5s, restart: n1}
  - {after: 5s}
expect:
  - {at: end, if: order == right, longest-write-outage: "<= 3s", served: ">= 90%"}
