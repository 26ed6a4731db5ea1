version: 2
scenario: hunt-invalid-flags
about: |
  An operator restarts a member with one invalid setting after the other. Each time it has to exit with an error, without
  a panic. With the right flags it then has all its data.
members: [n1]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
load: mixed-writes
timeline:
  - {at: 1s, stop: n1}
  - {after: 200ms, start: {member: n1, flags: {election-timeout: 100}}, expect: &refused {exit: 1, within: 200ms}}
  - {after: 200ms, start: {member: n1, flags: {listen-metrics-urls: "https://0.0.0.0:2381"}}, expect: *refused}
  - {after: 200ms, start: {member: n1, flags: {listen-metrics-urls: "${n1.client}"}}, expect: *refused}
  - {after: 200ms, start: {member: n1, flags: {listen-client-urls: "${n1.peer}"}}, expect: *refused}
  - {after: 200ms, start: {member: n1, flags: {listen-client-urls: "https://0.0.0.0:2379"}}, expect: *refused}
  - {after: 200ms, start: {member: n1, flags: {listen-peer-urls: "https://0.0.0.0:2380"}}, expect: *refused}
  - {after: 200ms, start: n1}
  - {after: 1s, ctl: put a 1, expect: ok}
reaches:
  - {when: 'printed(n1, "address already in use")', optional: if-hidden}
avoid: known-bugs
audit: one-voter
gc: rare
until: 4s
