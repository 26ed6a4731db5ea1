version: 2
scenario: membership-storm
about: |
  Several membership changes a second, without pre-vote and the strict reconfiguration check, while members crash
  and are cut off. Changes overlap, and members return with newer terms, far more often than in `nightly`.
members: 4..6
flags: {election-timeout: 250, heartbeat-interval: 25, pre-vote: false, strict-reconfig-check: false, max-learners: 3}
optional-flags: [max-learners]
machines: {latency: 10ms, sync: 20ms}
load: {clients: 2, rate: 20/s}
nemesis:
  crash: {mean-every: 1500ms, for: 0ms..200ms, aim: [write, change]}
  partition: {mean-every: 1500ms, for: 300ms..1500ms, kinds: [isolate, one-way]}
  link: {mean-every: 2s, for: 500ms..2s, delay: 0ms..60ms, duplicate: 10%, reorder: 20%}
  membership: {mean-every: 200ms, kinds: [add, remove]}
audit: full
until: 6s
