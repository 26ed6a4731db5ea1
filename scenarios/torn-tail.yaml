version: 2
scenario: torn-tail
about: |
  A power failure during a write leaves only some of its sectors on the disk, or garbage. The
  member finds this torn tail of its WAL, which was never acknowledged, truncates it and continues;
  it does not report corruption. The other members serve meanwhile.
members: [n1, n2, n3]
leader: n1
load: {clients: 4, mix: {put: 1}, values: 1KiB..8KiB, rate: 400/s}
probe: {put: 200ms}
timeline:
  - {at: 0s, disk: {member: n3, tear: 60%, trash: 40%}}
  - repeat:
      times: 5
      steps:
        - {after: 500ms, power-off: n3, for: 200ms, as: down}
        - {after: down.end}
        - {when: running(n3) and commit(n3) > 0 and role(n3) == follower, within: 3s}
until: 12s
expect:
  - {during: 0s .. 12s, writes: must}
