version: 2
scenario: raft-long-wal
about: |
  The WAL rolls over with rare or frequent snapshots, and the member has the 30 s after which it purges segments. It
  then has to restart from those that are left.
rounds: {cases: 1, from: 2}
vary:
  snapshots:
    rare: {count: 100000}
    frequent: {count: 30}
members: [n1]
boot: quick
flags: {snapshot-count: "${count}", max-wals: 1}
timeline:
  - {at: 0s, ctl: put a 1}
  - {calls: {DeleteRange: {key: {text: b, bytes: 1000000}}, times: 66}}   # only in the WAL
  - {calls: {Put: {key: b}, times: 35}}   # a segment is purged only after a later snapshot
  - {after: 32s, relay: n1}
reaches:
  - {when: 'printed(n1, "created a new WAL segment")', optional: if-hidden}
  - {if: snapshots == frequent, when: 'printed(n1, "purged.*[.]wal")', optional: if-hidden}
avoid: known-bugs
