version: 2
scenario: far-behind-follower
about: |
  A follower was down until the leader had compacted the entries it needs, so it gets a snapshot, in
  chunks. Clients continue to write through the other members, and no request waits for the
  follower. After the snapshot it follows the log again and counts towards the quorum.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 40, experimental-snapshot-catchup-entries: 5, wal-segment-bytes: 16384}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
load: {clients: 4, mix: {put: 3, get: 1}, rate: 40/s, values: 1KiB, keys: {count: 40}, endpoints: [n1, n2]}
timeline:
  - {at: 1s, power-off: n3, as: away}
  - {at: 8s, start: n3, as: back}
  - {when: running(n3) and applied(n3) > applied(leader) - 10, within: 3s, as: caught-up}
  - {after: caught-up + 2s, crash: n2}
  - {after: 3s, ctl: put color green, via: n3, expect: ok}
until: 15s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 200"}
