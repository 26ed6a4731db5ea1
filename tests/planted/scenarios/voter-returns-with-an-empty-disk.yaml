version: 2
scenario: voter-returns-with-an-empty-disk
about: |
  A voter starts again with an empty disk and its old flags, while a new leader has not yet learned how long its log
  was. It has lost its votes, so the others have to refuse it.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, crash: n3}
  - {at: 2s, transfer: n2}
  - {at: 4s, start: {member: n3, dir: empty}}
until: 8s
