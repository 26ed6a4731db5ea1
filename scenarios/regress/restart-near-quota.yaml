version: 2
scenario: restart-near-quota
about: |
  The keys never reach the quota, because a compaction frees their space in time. A restart replays the same puts
  without pauses. It must not raise the NOSPACE alarm.
members: [n1]
flags: {quota-backend-bytes: 65536}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 10000}}, times: 5}}
  - {compact: newest}
  - {after: 1s, calls: {Put: {key: a, value: {bytes: 10000}}, times: 4}}
  - {after: 100ms, crash: n1, for: 100ms}
  - {after: 4s, ctl: put b 1, expect: ok}
