version: 2
scenario: hunt-restart
on: sim:etcd
about: |
  One fault while a member shuts down after SIGTERM, or while it starts again and replays its WAL.
vary:
  during:
    shutdown: {chance: 2%}
    startup: {chance: 0.6%}
leader: n1
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 300ms, compact: newest - 2}
  - {if: during == shutdown, at: 1s, stop: n1, for: 300ms}
  - {if: during == startup, at: 400ms, crash: n1, for: 610ms}
  - {at: 2s}
nemesis:
  failpoints: {once: 1s..1200ms, chance: "${chance}", for: 10ms..500ms}
reaches:
  - {if: during == shutdown, at: failpoint, when: 'printed(n1, "received signal")'}
  - {if: during == startup, at: failpoint, when: running(n1) and not joined(n1)}
avoid: known-bugs
audit: one-voter
gc: rare
