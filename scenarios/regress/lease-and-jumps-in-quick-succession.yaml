version: 2
scenario: lease-and-jumps-in-quick-succession
about: |
  The clock of the leader jumps forward six times within a tenth of a second. The leader must not take that for a slow
  process, whose time it would count against the lease.
members: [n1]
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 3}}, {Put: {key: a, value: x, lease: 7}}], expect: ok}
  - {at: 2s, repeat: {times: 6, steps: [{after: 15ms, clock: {member: n1, forward: 2s}}]}}
  - {at: 3900ms, ctl: get a --print-value-only, expect: {stdout: "x\n"}}
