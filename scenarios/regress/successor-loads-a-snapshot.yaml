version: 2
scenario: successor-loads-a-snapshot
about: |
  The leader is stopped, is removed, or has a stalled disk, while read errors keep one voter from loading its keys. That
  voter has all entries and the oldest link, but cannot campaign. The leader hands over to the other one.
members: [n1, n2, n3]
leader: n1
vary: {event: [stop, removal, stall], loading: {second: {slow: n2, other: n3}, third: {slow: n3, other: n2}}}
flags: {snapshot-catchup-entries: 1, large-snapshot-bytes: 1, strict-reconfig-check: false}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes]
timeline:
  - {at: 0s, crash: "${slow}", for: 2s}
  - {at: 0s, calls: {Put: {key: a}, times: 5}, via: n1}
  - {at: 1s, ctl: defrag, via: [n1, "${other}"]}
  - {when: "snapshot(${slow})", within: 5s, disk: {member: "${slow}", fail: {op: read, file: snap, count: 8}}}
  - {after: 500ms, crash: "${other}", for: 100ms}
  - {after: 2s, if: event == stop, stop: n1}
  - {after: 2s, if: event == removal, ctl: "member remove ${n1.id}", via: n1, expect: ok}
  - {after: 2s, if: event == stall, disk: {member: n1, slow: 4s}, for: 2s}
  - {if: event == stall, ctl: put b 1, via: n1}
  - {when: "leader == ${other}", if: event != stall, within: 500ms}
  - {when: "leader == ${other}", if: event == stall, within: 1500ms}
until: 12s
