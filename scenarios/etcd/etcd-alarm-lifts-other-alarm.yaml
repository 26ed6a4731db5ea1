version: 2
scenario: etcd-alarm-lifts-other-alarm
on: sim:etcd
about: |
  Both alarms are raised, and NOSPACE is disarmed. The members then apply writes, although CORRUPT is still active.
  One that restarts loads that alarm and refuses them, so the members diverge.
members: [n1, n2]
leader: n1
timeline:
  - at: 0s
    via: n1
    optional: true    # without the bug, the Put is refused
    calls:
      - Alarm: {action: ACTIVATE, memberID: 7, alarm: NOSPACE}
      - Alarm: {action: ACTIVATE, memberID: 7, alarm: CORRUPT}
      - Alarm: {action: DEACTIVATE, memberID: 7, alarm: NOSPACE}
      - Put: {key: b, value: x}   # after a write, a restart does not apply the alarms again
  - {after: 300ms, stop: n2, for: 100ms}
  - {at: 4s, via: n1, calls: [{Put: {key: a, value: x}}], optional: true}
  - {after: 300ms, via: n1, calls: [{Alarm: {action: DEACTIVATE, memberID: 7, alarm: CORRUPT}}]}
  - {after: 300ms, ctl: get a, via: n2}
settle: 6s
