version: 2
scenario: snapshot-overtaken-by-the-log
about: |
  A follower has received a part of a snapshot when the leader crashes. The next leader still has the entries, so the
  follower catches up from the log. It has to give up the transfer, because it takes no snapshot of its own meanwhile,
  and so would not finish a defragmentation for ten election timeouts.
members:
  n1: {flags: {snapshot-count: 10, experimental-snapshot-catchup-entries: 1}}
  n2:
  n3:
optional-flags: [snapshot-catchup-entries]
leader: n1
load: {endpoints: [n1], mix: {put: 1}, keys: {count: 100}, values: 1KiB, rate: 50/s open}
timeline:
  - {at: 0s, crash: n3, for: 2s}
  - {at: 1s, link: n1 -> n3, delay: 200ms, for: 2500ms}
  - {at: 3s, crash: n1}
  - {at: 7s, ctl: put a 1, via: n3, expect: ok}
  - {at: 8s, ctl: --command-timeout=1s defrag, via: n3, expect: ok}
until: 10s
