version: 2
scenario: races-membership
on: sim:etcd
about: Members join by snapshot, are promoted, updated and removed, and hand over the leadership.
members: 3
flags: {snapshot-count: 10, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
load:
  - {clients: 3, keys: {count: 6}, rate: 40/s open, timeout: 1s,
     mix: {put: 10, get: 6, txn: 2, watch: 1, lease: 2, random-maintenance: 2}}
timeline:
  - {at: 3500ms, crash: all, for: 10ms}   # not earlier, because etcd adds no member for 5 s after it
nemesis:
  membership: {mean-every: 500ms, kinds: [add, add-learner, promote, remove, remove-leader, update, transfer]}
  failpoints: {conflicts: 50%}
reaches:
  - {at: failpoint}
  - {before: 3500ms, when: 'printed(all, "added member|removed member|updated member|leadership transfer starting")'}
avoid: known-bugs
audit: one-voter
gc: rare
until: 4s
