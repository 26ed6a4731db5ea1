version: 2
scenario: rot-in-a-minority
about: |
  Durable bytes in a follower's WAL become corrupt. The member does not notice while it runs. At its
  next start a checksum is wrong, and later records show that this part was durable, so it is not a
  torn tail. If only a value is corrupt and all record headers are intact, the member truncates its
  log there, and neither votes nor starts elections until it has all entries again from the leader.
  If the header of the file is corrupt, the member refuses to start and names the file and the
  offset. The other members serve all the time.
members: [n1, n2, n3]
leader: n1
probe: {put: 100ms, get: 500ms}
load:
  - {clients: 1, mix: {put: 1}, values: 32KiB..32KiB, rate: 20/s}
timeline:
  - {at: 3s, disk: {member: n3, rot: {file: wal, offset: 300000}}, as: rot}
  - {at: 4s, power-off: n3}
  - {at: 5s, start: n3, expect: {log: [records of the log are corrupt, entries were lost], within: 2s}}
  - {when: applied(n3) > 0 and applied(n3) > applied(leader) - 5, within: 5s}
  - {at: 11s, crash: n1}                     # n3 votes again
  - {when: leader != none, within: 5s}
  - {at: 14s, start: n1}
  - {at: 15s, heal: rot}                      # not needed: n3 has these entries again
  - {at: 16s, disk: {member: n3, rot: {file: wal, offset: 70}}, as: more}
  - {at: 17s, power-off: n3}
  - {at: 18s, start: n3, expect: {exit: 1, log: [data is corrupt, data/wal, at offset 64], within: 5s}}
  - {at: 20s, heal: more}                     # the disk is replaced by an intact copy
  - {at: 20s, start: n3}
  - {when: applied(n3) > 0 and applied(n3) > applied(leader) - 5, within: 5s}
until: 26s
expect:
  - {during: 0s .. 11s, writes: must, linearizable-reads: must}
  - {during: 24s .. 26s, writes: must, linearizable-reads: must}
