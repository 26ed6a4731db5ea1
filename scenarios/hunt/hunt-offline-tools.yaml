version: 2
scenario: hunt-offline-tools
on: sim:etcd
about: |
  etcd's own tools work on the directory of a stopped member. One fault hits the tool's files, or the next start.
vary:
  tool:
    defrag: {command: defrag --data-dir data}
    backup: {command: backup --data-dir data --backup-dir copy --with-v3}
    migrate: {command: migrate --data-dir data --target-version previous --force}
    hashkv: {command: hashkv data/member/snap/db}
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 300ms, compact: newest - 2}
  - {at: 400ms, stop: n1}
  - {ctl: snapshot status data/member/snap/db, host: n1, program: first, expect: ok}
  - {at: 1010ms, ctl: "${command}", host: n1, as: tool}
  - {start: n1}
  - {at: 2s}
nemesis:
  failpoints: {once: 1s..1300ms, chance: 0.3%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {at: tool, when: not running(n1)}
avoid: known-bugs
audit: one-voter
gc: rare
