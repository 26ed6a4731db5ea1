version: 2
scenario: snapshot-corrupt-before-install
about: |
  One byte of a large received snapshot becomes corrupt after its fsync. The follower notices that before it gives up
  its log and keys, and fetches the file again.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 100000}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
timeline:
  - {at: 0s, crash: n3, for: 3s}
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 100000}}, times: 20}, via: n1}
  - {at: 2s, ctl: defrag, via: [n1, n2]}
  - {at: 3s, disk: {member: n3, rate: 512KiB/s}}
  - {at: 9s, disk: {member: n3, rot: {file: .snap, offset: 1900000}}}
  - {at: 30s, ctl: get a --keys-only, via: n3, expect: ok}
until: 32s
