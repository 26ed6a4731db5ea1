version: 2
scenario: removed-member-serves-no-reads
about: |
  A member has applied its own removal. It serves no client any more, and only waits until the other one knows
  of the removal too. The clients reach only this member, so no serializable read has to be served.
members: [n1, n2]
leader: n1
probe: {get-serializable: 100ms}
timeline:
  - {at: 200ms, ctl: "member remove ${n2.id}", via: n1}
  - {after: 100ms, partition: {isolate: n1}, for: 3s}
until: 6s
