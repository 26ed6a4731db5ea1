version: 2
scenario: stores-unstarted-member
about: |
  A cluster of one member adds a voter that nobody starts. If the store counts it at once, as etcd does, the quorum is
  2: writes stop, and the voter cannot be removed either. Starting it ends the stall. A store that lets a new member
  catch up first has no outage. The driver needs `add` and `remove`.
members: [n1]
probe: {put: 500ms, get: 500ms}
timeline:
  # A store that needs the new quorum to commit this change lets the command time out.
  - {at: 3s, ctl: "member add n2 --peer-urls=http://10.0.0.2:2380"}
  - {at: 14s, ctl: "member remove ${n2.id}", optional: true}   # refused during the stall
  - {at: 20s, start: n2}
until: 28s
