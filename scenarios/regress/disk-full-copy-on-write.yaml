version: 2
scenario: disk-full-copy-on-write
about: |
  The disk of a member is full, and its file system copies on write, as btrfs and ZFS do: overwriting allocated
  blocks needs new space, too. The log deletes a file that it keeps as a reserve for this case, and continues:
  puts are refused, deletions are acknowledged, and no member exits. One member even starts on its full disk.
members: [n1, n2, n3]
boot: cold
load: {clients: 2, values: 1KiB, mix: {put: 1}, rate: 20/s}
timeline:
  - {at: 0s, disk: {member: [n1, n2, n3], copy-on-write: true}}
  - {at: 100ms, start: n1}
  - {at: 100ms, start: n2}
  - {at: 100ms, start: n3}
  - {at: 4s, ctl: put color blue, expect: ok}
  - {at: 4500ms, crash: n2, for: 2s, as: away}
  - {at: 5s, disk: {member: [n1, n2, n3], full: 4MiB}, for: 6s, as: full}
  - {at: 7s, ctl: put color red, expect: {error: "etcdserver: mvcc: database space exceeded", outcome: refused}}
  - {ctl: get color, expect: {stdout: "color\nblue\n"}}
  - {ctl: del color, expect: ok}
  - {when: running(all) and applied(n2) == applied(leader), within: 3s}
  - {after: full.end + 100ms, ctl: alarm disarm, expect: {contains: "alarm:NOSPACE"}, as: disarmed}
  - {after: disarmed + 100ms, ctl: put color green, expect: ok}
until: 16s
expect:
  - {at: end, voters: 3, quorum: 2}
