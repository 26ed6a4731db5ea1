# 7:39: `dir` is own, empty, foreign, a member whose directory is copied, the `host` of a step above, or the label of a `save-dir` step above; "copy" is none of them
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, start: {member: n1, dir: copy}}
