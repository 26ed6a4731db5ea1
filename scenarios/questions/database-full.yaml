version: 2
scenario: database-full
about: >
  How do writes come back after the database has reached its quota?
answer: >
  At the quota a member raises the NOSPACE alarm, and all members reject puts; reads and deletes still work. The cure
  depends on what fills the file, which `quorate checkup` reads from the metrics. Take a backup first. Old revisions
  need `compaction REVISION` and then `defrag`; free pages need only `defrag`. Defragment one member at a time, the
  leader last, with a long --command-timeout: each blocks meanwhile, and needs disk space for a copy. If live keys fill
  the quota, neither helps: delete keys first, or raise --quota-backend-bytes on all members (default: 2 GiB; advised:
  at most 8 GiB). Run `alarm disarm` last, or the alarm returns. --auto-compaction-retention keeps old revisions from
  piling up; in Kubernetes the API server compacts.
members: 3
flags: {quota-backend-bytes: 1MiB}
vary:
  cure: [disarm-only, without-defrag, complete]
timeline:
  - at: 1s
    repeat: {times: 14, steps: [{after: 150ms, calls: {Put: {key: big, value: {bytes: 100000}}}, optional: true}]}
  - {at: 4s, ctl: put color red, expect: {error: database space exceeded}}
  - {ctl: get big --keys-only, expect: ok}
  - {if: cure != disarm-only, compact: newest, expect: ok}
  - {if: cure == complete, after: 500ms, ctl: defrag --cluster, expect: ok}
  - {after: 500ms, ctl: alarm disarm, expect: ok}
  - {after: 500ms, calls: {Put: {key: big, value: {bytes: 100000}}}, optional: true}   # may raise the alarm again
  - {if: cure == disarm-only, after: 500ms, ctl: put color green, expect: {error: database space exceeded}}
  - {if: cure == complete, after: 500ms, ctl: put color green, expect: ok}
