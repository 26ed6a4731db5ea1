version: 2
scenario: rot-in-the-only-copy
about: |
  The WAL of a single-member cluster becomes corrupt. No other member has the entries, so the member
  refuses to start, instead of starting with fewer entries, and logs what can be done. If the header
  of the file is corrupt, it names the file and the offset. If only a value is corrupt, the member
  could continue without the later entries, but the operator has to decide that, with
  --force-new-cluster. This begins a new cluster epoch without the corrupt entry and all later ones.
members: [n1]
load:
  - {clients: 1, mix: {put: 1}, values: 32KiB..32KiB, rate: 20/s}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, disk: {member: n1, rot: {file: wal, offset: 70}}, as: header}
  - {at: 3s, crash: n1}
  - {at: 4s, start: n1, expect: {exit: 1, log: [data is corrupt, data/wal, at offset 64], within: 5s}}
  - {at: 10s, heal: header}
  - {at: 10s, start: n1}
  - {at: 13s, ctl: get color, expect: {stdout: "color\nblue\n"}}
  - {at: 14s, disk: {member: n1, rot: {file: wal, offset: 300000}}}
  - {at: 15s, crash: n1}
  - {at: 16s, start: n1, expect: {exit: 1, log: [no other voter to recover them from, --force-new-cluster], within: 5s}}
  - {at: 22s, start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: ">= 1"}}
  - {at: 26s, ctl: get color, expect: {stdout: ""}}             # it was written after the corrupt entry
  - {ctl: put color green, expect: ok}
  - {at: 28s, crash: n1}
  - {at: 29s, start: n1}
until: 36s
