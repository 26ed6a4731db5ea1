version: 2
scenario: old-copy-repeats-a-boot-number
about: |
  A member starts on an old copy of its directory, and so has the boot number of an earlier start. Its peer has
  restarted and does not refuse it. The entries of that earlier start must not complete the requests of the new one.
members: [n1, n2, n3]
flags: {election-timeout: 500, heartbeat-interval: 50}
load: {clients: 2, rate: 40/s open, timeout: 3s, endpoints: [n1], mix: {put: 3, txn: 1, random-txn: 1}}
timeline:
  - {at: 1s, crash: n1}
  - {save-dir: n1, as: old}
  - {start: n1}
  - {at: 4s, crash: [n1, n2, n3]}
  - {at: 5s, start: {member: n1, dir: old}}
  - {at: 6s, start: n2}
  - {at: 9s, start: n3}
until: 12s
