version: 2
scenario: copy-of-a-foreign-directory
about: |
  A member starts with the data directory of another cluster, and another one with a copy of that
  directory. Both now belong to the other cluster, whose log has nothing to do with this one.
members: [n1, n2, n3]
leader: n1
probe: {put: 100ms}
timeline:
  - {at: 2s, power-off: n3, as: down}
  - {after: 100ms, start: {member: n3, dir: foreign}, as: wrong}
  - {after: wrong + 1s, save-dir: n3, as: saved}
  - {at: 4s, power-off: n2}
  - {after: 100ms, start: {member: n2, dir: n3}, for: 2s, as: copied}
  - {after: copied.end + 1s, start: {member: n2, dir: saved}}
until: 12s
settle: none
expect:
  - {during: 0s .. 4s, writes: must}
