version: 2
scenario: forgotten-connections
about: >
  What if a firewall or NAT forgets a member's connections?
answer: >
  A firewall that drops their packets leaves the member cut off although new connections would work. etcd 3.5 and later
  keep their peer streams until TCP gives up or a write blocks, so the member fails every write for 90s or more,
  while the others serve. etcd 3.4 replaces a silent stream after 5s. A firewall that rejects the packets with a TCP
  reset costs about a second. Otherwise, restart the member.
members: 3
leader: n1
vary:
  firewall: [drops, resets]
flags: {pre-vote: true}
load:
  - {name: only-n3, endpoints: n3, mix: {put: 1}, rate: 2/s open, timeout: 1s}
  - {name: others, endpoints: [n1, n2], mix: {put: 1}, rate: 2/s open, timeout: 1s}
timeline:
  - {at: 2s, if: firewall == drops, link: n3 <-> other-members, connections: existing}
  - {at: 2s, if: firewall == resets, link: n3 <-> other-members, connections: existing, reject: reset}
until: 120s
expect:
  - {during: 1s .. end, served: {others: 100%}}
  - {during: 5s .. end, if: firewall == resets, served: {only-n3: 100%}}
  - {at: end, elections: 0}
