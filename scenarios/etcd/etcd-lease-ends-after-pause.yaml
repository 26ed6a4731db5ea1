version: 2
scenario: etcd-lease-ends-after-pause
on: sim:etcd
about: |
  The leader is paused, and a new leader renews a lease. When the old one resumes, all its leases seem to have
  expired. It revokes 16 at a time, and sends the later revocations to the new leader. Like etcd issue 15247, but
  the fix for that issue does not prevent it.
members: [n1, n2, n3]
leader: n1
timeline:
  - at: 0s
    calls:
      - {LeaseGrant: {TTL: 4}, times: 16}
      - LeaseGrant: {ID: 7, TTL: 4}
      - Put: {key: a, value: leased, lease: 7}
  - {every: 1s, via: n2, calls: [{LeaseKeepAlive: {ID: 7}}, 900ms]}
  - {at: 1500ms, pause: n1, for: 5s}
  - {at: 1500ms, partition: {isolate: n1}, for: 6s}
  - {at: 15s, ctl: get a, via: n2}
until: 20s
