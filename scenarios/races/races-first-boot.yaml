version: 2
scenario: races-first-boot
on: sim:etcd
about: The members of a new cluster start for the first time while clients already call them.
vary:
  size: [1, 3]
members: ${size}
boot: cold
load: {clients: 2, keys: {count: 4}, rate: 15/s open, timeout: 1s, mix: {put: 4, get: 2, watch: 1, lease: 1}}
timeline:
  - {at: 10ms, start: all}
nemesis:
  failpoints: {for: 2ms..500ms}
reaches:
  - {at: failpoint, when: not joined(all)}
avoid: known-bugs
audit: one-voter
gc: rare
until: 4s
