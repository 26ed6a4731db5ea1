version: 2
scenario: read-errors-during-a-load
about: A follower cannot read an installed snapshot for two seconds while it loads the keys. It tries again later.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 100000}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
timeline:
  - {at: 0s, crash: n3, for: 3s}
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 100000}}, times: 20}, via: n1}
  - {at: 2s, ctl: defrag, via: [n1, n2]}
  - {at: 3s, disk: {member: n3, rate: 2MiB/s}}
  - {when: snapshot(n3), within: 30s}
  - {after: 200ms, disk: {member: n3, fail: {op: read, file: snap, count: all}}, for: 2s}
  - {at: 13s, ctl: get a --keys-only, via: n3, expect: ok}
until: 15s
