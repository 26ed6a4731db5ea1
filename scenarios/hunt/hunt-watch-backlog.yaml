version: 2
scenario: hunt-watch-backlog
about: |
  Clients stop reading their watch streams until the member's queues are full. Then they create and cancel watches while
  the history is compacted, and read on or hang up.
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load:
  - {clients: 2, mix: {random-backlog: 1}, rate: 2/s open, timeout: 1s}
  - {mix: {put: 1}, rate: 10/s, timeout: 1s}
avoid: known-bugs
audit: one-voter
gc: rare
until: 3s
