version: 2
scenario: lying-disk
about: |
  A follower's disk acknowledges fsyncs without persisting the data. No process can detect that.
  When the power fails, the member loses entries that it acknowledged. They stay committed,
  because the other two members have them. No quorum survives several such disks.
members: [n1, n2, n3]
leader: n1
probe: {put: 100ms, get: 500ms}
timeline:
  - {at: 2s, disk: {member: n3, lie: true, drop: 100%}, for: 4s}
  - {at: 5s, power-off: n3, for: 500ms}
until: 14s
settle: none
