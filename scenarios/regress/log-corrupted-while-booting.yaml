version: 2
scenario: log-corrupted-while-booting
about: |
  Bytes of a member's log become corrupt while the member reads it at its start. The member cuts its log there
  and gets the entries again from the leader, and the checks must allow that.
members: [n1, n2, n3]
flags: {wal-segment-bytes: 65536}
optional-flags: [wal-segment-bytes]
load:
  - clients: 2
    keys: {count: 10}
    rate: 200/s
timeline:
  - {at: 2s, crash: n2}
  - {at: 3s, start: n2}
  - {at: 3s, disk: {member: n2, rot: {file: wal, bytes: 64}}}
until: 6s
