version: 2
scenario: old-entries-from-the-disk
about: |
  Members keep only the newest entries of the log in memory. A follower that was away gets the older ones,
  which the leader reads from its disk. When it was away a second time, the leader cannot read them, so it
  takes a snapshot and sends that. No request waits for any of this.
members: [n1, n2, n3]
leader: n1
flags: {log-memory-bytes: 1000, wal-segment-bytes: 16384}
optional-flags: [log-memory-bytes, wal-segment-bytes]
load: {clients: 4, mix: {put: 3, get: 1}, rate: 100/s, values: 1KiB, keys: {count: 40}, endpoints: [n1, n2]}
timeline:
  - {at: 1s, power-off: n3, as: away}
  - {at: 4s, start: n3, as: back}
  - {when: running(n3) and applied(n3) > applied(leader) - 10, within: 2s, as: caught-up}
  - {at: 7s, power-off: n3, as: away-again}
  - {at: 10s, disk: {member: n1, fail: {op: read, count: 1}}, as: unreadable}
  - {after: unreadable, start: n3, as: back-again}
  - {when: running(n3) and applied(n3) > applied(leader) - 10, within: 3s, as: caught-up-again}
  - {after: caught-up-again + 1s, crash: n2}
  - {after: 2s, ctl: put color green, via: n3, expect: ok}
until: 16s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 500"}
