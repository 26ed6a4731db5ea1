version: 2
scenario: races-requests
on: sim:etcd
about: |
  Requests overlap on one member, and some clients cancel theirs immediately. The member may crash, and apply the end
  of its log again.
vary:
  subject:
    keys: {mix: {random-put: 6, random-delete: 3, random-txn: 8, random-range: 6, random-race: 2, random-compact: 3,
                 random-maintenance: 3}}
    leases: {mix: {random-lease: 8, random-put: 6, random-range: 6, random-race: 2, random-lock: 1,
                   random-maintenance: 2}}
    users: {mix: {random-login: 2, random-auth: 2, random-users: 2, random-txn: 8, random-range: 8, random-lease: 2}}
    alarms: {mix: {random-alarm: 1, random-put: 12, random-txn: 8, random-range: 8, random-lease: 3, random-compact: 2,
                   random-gateway: 2, random-maintenance: 3}}
members: 1
flags: {snapshot-count: 25, experimental-compaction-batch-limit: 3, heartbeat-interval: 40, election-timeout: 200,
        bcrypt-cost: 4, auth-token-ttl: 1}
load:
  - {clients: 4, keys: {count: 4}, rate: 50/s open, timeout: 1s, session: fresh, mix: "${mix}"}
  - {name: impatient, clients: 2, keys: {count: 4}, rate: 20/s open, timeout: 5ms,
     mix: {random-range: 4, random-txn: 2, list: 2, put: 1}}
nemesis:
  crash: {mean-every: 4s, for: 10ms..50ms, kinds: once}   # not in each run, because a restart hides a deadlock
  failpoints: {for: 2ms..1s, kinds: [pause, crash], conflicts: 50%}
reaches:
  - {at: failpoint}
avoid: known-bugs
audit: one-voter
gc: rare
until: 4s
