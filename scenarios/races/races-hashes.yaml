version: 2
scenario: races-hashes
on: sim:etcd
about: |
  Members compare their hashes at each start, periodically and after each compaction, while they compact at different
  speeds. etcd 3.4 lacks the last of these checks.
vary:
  check:
    periodic: {flags: {experimental-corrupt-check-time: 200ms, experimental-initial-corrupt-check: true,
                       experimental-compaction-batch-limit: 2}}
    compacted: {flags: {experimental-compact-hash-check-enabled: true, experimental-compact-hash-check-time: 200ms,
                        experimental-compaction-batch-limit: 2}}
members: [n1, n2, n3]
flags: ${flags}
load:
  - {clients: 3, keys: {count: 8}, rate: 50/s open, timeout: 1s,
     mix: {put: 20, delete: 6, random-compact: 4, random-maintenance: 4}}
timeline:
  - {at: 0s, ctl: put lasting 1 --command-timeout=2s}   # without any key, a known bug raises the alarm
  - {at: 900ms, crash: follower, for: 10ms}
  - {at: 1600ms, crash: follower, for: 10ms}
nemesis:
  failpoints: {for: 2ms..500ms, conflicts: 50%}
reaches:
  - {at: failpoint}
  - printed(all, "finished scheduled compaction")
  - {if: check == periodic, when: 'printed(all, "finished peer corruption check")'}
  - {if: check == compacted, when: 'printed(all, "finished compaction hash check")'}
avoid: known-bugs
audit: one-voter
gc: rare
until: 2500ms
