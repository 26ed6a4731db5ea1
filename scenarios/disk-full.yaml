version: 2
scenario: disk-full
about: |
  The leader's disk fills up while clients write. Before the disk is full the member raises an alarm
  through the log: all members then refuse puts with an error, but serve reads and deletions, and no
  member stops. When there is space again and the alarm is disarmed, puts work as before.
members: [n1, n2, n3]
leader: n1
load: {clients: 2, values: 1KiB, mix: {put: 1}, rate: 100/s}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, disk: {member: n1, full: 200KiB}, for: 8s, as: full}
  - {at: 8s, ctl: put color red, expect: {error: "etcdserver: mvcc: database space exceeded", outcome: refused}}
  - {ctl: get color, expect: {stdout: "color\nblue\n"}}
  - {ctl: del color, expect: ok}
  - {ctl: alarm list, expect: {contains: "alarm:NOSPACE"}}
  - {after: full.end + 100ms, ctl: alarm disarm, expect: {contains: "alarm:NOSPACE"}, as: disarmed}
  - {after: disarmed + 100ms, ctl: put color green, expect: ok}
  - {ctl: get color --consistency=s, via: n1, expect: {stdout: "color\ngreen\n"}}
until: 16s
expect:
  - {at: end, voters: 3, quorum: 2}
