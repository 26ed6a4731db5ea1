version: 2
scenario: member-from-an-old-copy
about: |
  A member's directory is replaced by an older copy, for instance from an image of its machine. The
  copy lacks the entries that the member acknowledged since then, and its votes. The member starts
  with a boot number that the others already know from another process, so they refuse it, and it
  logs what to do instead. etcd accepts such a member and counts the entries that it has lost.
members: [n1, n2, n3]
leader: n1
probe: {put: 200ms, get: 500ms}
timeline:
  - {at: 2s, stop: n3, as: down}
  - {after: down, save-dir: n3, as: copy}
  - {after: copy + 500ms, start: n3}
  - {at: 10s, power-off: n3}
  - {at: 12s, start: {member: n3, dir: copy}, expect: {exit: 1, log: [earlier state, member remove, member add], within: 5s}}
until: 24s
expect:
  - {during: 0s .. 24s, writes: must}
settle: none
