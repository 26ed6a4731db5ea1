version: 2
scenario: leases-renewed-late
about: |
  Client requests are delayed by almost the lease TTL, so that some renewals arrive when the lease has
  expired and the entry that revokes it is not yet committed. Such a renewal must not succeed.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 20, mix: {put: 0, lease: 1}}
timeline:
  - {every: 5s, link: members <-> members, delay: 1400ms..1500ms, clients: true, for: 2500ms}
until: 20s
expect:
  - {at: end, ops-ok: ">= 20"}
