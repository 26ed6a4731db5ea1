version: 2
scenario: etcd-generated-requests
on: sim:etcd
about: |
  Requests that neither etcdctl nor `calls` can send. Each case is one iteration of `random-edges`, whose seed generates
  the request of a known bug; `quorate explain` describes the bug. `also` and `and` avoid bugs that would show first.
members: [n1]
flags: {bcrypt-cost: 4}
vary:
  request:
    member-update: {draws: 279979633, end: 2s, also: empty-lease-lookup, and: odd-gateway-watches}
    null-item: {draws: 636726221, end: 400ms, also: invalid-member-update, and: empty-lease-lookup}
    gateway-watch: {draws: 993558503, end: 3s, also: invalid-peer-version, and: empty-lease-lookup}
    peer-version: {draws: 387741693, end: 2600ms, also: invalid-member-update, and: odd-gateway-watches}
    lease-lookup: {draws: 279979633, end: 4s, also: invalid-member-update, and: invalid-peer-version}
    snapshot-length: {draws: 712713344, end: 2600ms, also: odd-gateway-watches, and: empty-lease-lookup}
load:
  requests: [{at: 0s, client: 1, random-edges: "${draws}"}]
avoid: [long-names, unknown-alarm-actions, unknown-alarm-types, alarm-without-type, unknown-sort-targets,
        missing-permission, alarm-with-auth, open-ended-watch, negative-watch, learner-update, "${also}", "${and}"]
until: "${end}"
