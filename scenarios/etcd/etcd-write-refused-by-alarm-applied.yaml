version: 2
scenario: etcd-write-refused-by-alarm-applied
on: sim:etcd
about: |
  A put is refused during the NOSPACE alarm, which is then disarmed. The database stores the end of the alarm, but not
  the index of that entry. So a member applies the put again after a crash, and this time it succeeds.
members: [n1, n2, n3]
timeline:
  - {at: 0s, calls: [{Put: {key: old, value: x}}, {Alarm: {action: ACTIVATE, memberID: 1, alarm: NOSPACE}}]}
  - {calls: [{DeleteRange: {key: old}}, {Put: {key: a, value: x}}], expect: error}   # the deletion stores its index
  - {calls: {Alarm: {action: DEACTIVATE, memberID: 1, alarm: NOSPACE}}}
  - {at: 500ms, crash: n1, for: 10ms}
  - {at: 4s, ctl: get a, via: n1}
  - {ctl: get a, via: n2}
