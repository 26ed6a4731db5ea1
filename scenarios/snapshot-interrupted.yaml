version: 2
scenario: snapshot-interrupted
about: |
  The receiver or the sender of a snapshot crashes in the middle of a transfer over a slow link. The
  transfer continues with the missing pieces if the same file is offered again. An incomplete
  snapshot is never installed, and the member catches up in the end.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 100, experimental-snapshot-catchup-entries: 10}
optional-flags: [snapshot-catchup-entries]
load: {clients: 4, mix: {put: 1}, rate: 40/s, values: 8KiB, keys: {count: 60}, endpoints: [n1, n2]}
vary:
  death:
    receiver-dies-early: {whom: n3, back: 7s, again: 8s}
    receiver-dies-late: {whom: n3, back: 9s, again: 10s}
    sender-dies-early: {whom: n1, back: 7s, again: 8s}
    sender-dies-late: {whom: n1, back: 9s, again: 10s}
timeline:
  - {at: 1s, power-off: n3}
  - {link: n1 <-> n3, rate: 300KiB/s, as: slow}
  - {link: n2 <-> n3, rate: 300KiB/s, as: slow-too}
  - {at: 6s, start: n3}
  - {at: "${back}", crash: "${whom}"}
  - {at: "${again}", start: "${whom}"}
  - {at: 14s, heal: slow}
  - {heal: slow-too}
  - {when: applied(n3) > applied(leader) - 10, within: 10s}
until: 24s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 200"}
