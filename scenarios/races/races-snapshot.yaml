version: 2
scenario: races-snapshot
on: sim:etcd
about: |
  A follower that keeps serving installs two snapshots and restarts, while members are compacted and
  defragmented.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 6, experimental-snapshot-catchup-entries: 1, experimental-compaction-batch-limit: 5,
        election-timeout: 500, bcrypt-cost: 4}
optional-flags: [snapshot-catchup-entries]
load:
  - {name: writers, clients: 3, endpoints: [n1, n2], keys: {count: 6}, rate: 50/s open, timeout: 1s,
     mix: {put: 30, delete: 8, txn: 8, get: 10, lease: 3, random-lease: 3, random-compact: 3, random-users: 1}}
  - {name: readers, clients: 3, endpoints: [n3], keys: {count: 6}, rate: 50/s open, timeout: 1s,
     mix: {get: 3, get-serializable: 10, list: 2, put: 3, watch: 2, random-range: 4, random-maintenance: 6}}
  - {name: cache, hold: watch, clients: 3}
machines: {tcp-backoff: false}   # the snapshot follows the partition at once
timeline:
  - {at: 100ms, partition: {isolate: n3}, keep: clients, for: 700ms}
  - {at: 500ms, crash: [n1, n2], for: 10ms}   # also without the flag for catch-up entries, n3 now needs a snapshot
  - {at: 780ms, link: n3 <-> all, reset: true, for: 1ms}   # drops the entries that wait in the connection
  - {at: 1500ms, crash: n3, for: 10ms}
  - {at: 1900ms, partition: {isolate: n3}, keep: clients, for: 700ms}
  - {at: 2500ms, crash: [n1, n2], for: 10ms}
  - {at: 2580ms, link: n3 <-> all, reset: true, for: 1ms}
nemesis:
  crash: {mean-every: 6s, for: 10ms..50ms, kinds: once}   # not in each run, because a restart hides a deadlock
  commands: {mean-every: 600ms, kinds: [compact, defragment]}
  failpoints: {conflicts: 50%}
reaches:
  - {at: failpoint}
  - {before: 1900ms, when: 'printed(n3, "applying snapshot")'}
  - {after: 1900ms, when: 'printed(n3, "applying snapshot")'}
avoid: known-bugs
audit: one-voter
gc: rare
until: 4500ms
