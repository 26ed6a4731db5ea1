version: 2
scenario: races-conflicts
on: sim:etcd
about: |
  One goroutine after another is paused for just as long as conflicting requests need, and its caller may disconnect.
  With a single member and few other requests, a run has about sixty such pauses.
vary:
  subject:
    keys:
      code: [mvcc., backend., bbolt., v3rpc., etcdserver.]
      avoid: known-bugs
      rate: 30
      mix: {random-put: 4, random-delete: 2, random-txn: 6, random-range: 6, random-compact: 2, random-watch: 2,
            random-maintenance: 5}
    leases:
      code: [lease., v3lock., v3election., v3rpc., "etcdserver.(*EtcdServer)."]
      avoid: known-bugs
      rate: 16
      mix: {random-lease: 8, random-lock: 1, random-election: 1, random-maintenance: 1}
    users:   # so many changes of permissions would meet a known bug in most runs that have its trigger
      code: [auth., v3rpc., etcdserver.]
      avoid: [known-bugs, permission-again]
      rate: 5
      mix: {random-auth: 3, random-users: 2, random-maintenance: 1}
members: 1
flags: {snapshot-count: 100, experimental-compaction-batch-limit: 3, heartbeat-interval: 40, election-timeout: 200,
        bcrypt-cost: 4, experimental-enable-lease-checkpoint: true}
load:
  - {clients: 2, keys: {count: 3}, rate: "${rate}/s open", timeout: 1s, session: fresh, mix: "${mix}"}
nemesis:
  failpoints: {chance: 35%, in: "${code}", for: 2ms..120ms, kinds: pause, conflicts: 100%}
reaches:
  - {at: failpoint}
avoid: "${avoid}"
audit: one-voter
gc: rare
until: 4s
