version: 2
scenario: write-behind-a-long-deletion
about: |
  Members that delete one key in a turn need many turns for a large range. The writes behind that deletion are late
  without any fault, which is no stall.
members: [n1, n2, n3]
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
load: {mix: {put: 1}, keys: {count: 5000}, rate: 500/s open}
timeline:
  - {at: 3s, ctl: del load-1 --prefix, expect: ok}
until: 3500ms
