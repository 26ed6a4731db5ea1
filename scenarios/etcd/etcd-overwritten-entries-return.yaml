version: 2
scenario: etcd-overwritten-entries-return
on: sim:etcd
about: |
  A former leader has many uncommitted entries. Its successor overwrites the first of them, and it takes a snapshot
  there. After a restart it reads the rest of the old entries from its WAL again, so its log seems to end in an old
  term. It then votes for a member that lacks a committed write.
members: [n1, n2, n3]
leader: n1
flags: {heartbeat-interval: 50, election-timeout: 250, snapshot-count: 1, pre-vote: true}
timeline:
  - {at: 100ms, partition: {isolate: n1}, keep: clients, for: 1s}
  - {at: 110ms, calls: {Put: {key: a, value: old}, times: 12, at-once: 12, timeout: 200ms}, via: n1}
  - {at: 400ms, link: n1 <-> all, reset: true, for: 1ms}
  - {at: 1500ms, transfer: n2}
  - {at: 1800ms, crash: n3, for: 300ms}
  - {at: 1840ms, pause: n1, for: 40ms}   # so it applies several writes at once, and a snapshot follows them
  - {at: 1850ms, calls: {Put: {key: b, value: new}, times: 4, at-once: 4}, via: n2}
  - {at: 2s, crash: n2, for: 1500ms}
  - {at: 2s, crash: n1, for: 100ms}
until: 3600ms
