version: 2
scenario: dns-bootstrap
about: |
  Three members know only a domain. At first it lists a server that no longer exists; their own records appear 5 s
  later, as for containers whose names are created last, and the name server needs a second for a response. The address
  of n3 is missing even longer, but its record lists it as a member, so the other two begin with a cluster of three.
members:
  n1: {name: n1.test}
  n2: {name: n2.test}
  n3: {name: n3.test}
flags: {discovery-srv: test}
dns: {delay: 1s, n1.test: n1, n2.test: n2, n3.test: none, _etcd-server._tcp.test: ["old.test:2380"]}
boot: cold
probe: {put: 500ms}
timeline:
  - {at: 0s, start: n1}
  - {at: 0s, start: n2}
  - {at: 0s, start: n3}
  - {at: 5s, dns: {_etcd-server._tcp.test: ["n1.test:2380", "n2.test:2380", "n3.test:2380"]}, as: listed}
  - {when: leader != none, within: 8s}
  - {at: 15s, dns: {n3.test: n3}, as: complete}
  - {at: 25s, ctl: put color blue, via: n3, expect: ok}
until: 70s
expect:
  - {during: 0s .. listed, writes: cannot}
  - {at: end, voters: 3, quorum: 2, keys: {color: blue}}
