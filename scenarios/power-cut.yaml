version: 2
scenario: power-cut
about: |
  All members lose power while clients write, and no acknowledged write is lost. On real processes,
  `--on etcd --flag unsafe-no-fsync=true` shows what happens without fsync.
members: [n1, n2, n3]
load: {clients: 2, mix: {put: 1}, rate: 50/s}
timeline:
  - {at: 1s, ctl: put color blue}
  - {power-off: all, for: 500ms}
