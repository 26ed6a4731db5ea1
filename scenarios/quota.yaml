version: 2
scenario: quota
about: |
  Old revisions of ten keys reach the quota. The member that receives the put raises a NOSPACE alarm, and all
  members refuse puts. After a compaction the database is small again, and once the alarm is disarmed puts work.
members: [n1, n2, n3]
leader: n1
flags: {quota-backend-bytes: 524288}
load: {clients: 2, values: 4KiB, mix: {put: 1}, rate: 20/s}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 9s, ctl: put color red, expect: {error: "etcdserver: mvcc: database space exceeded", outcome: refused}}
  - {ctl: alarm list, expect: {contains: "alarm:NOSPACE"}}
  - {ctl: get color, expect: {stdout: "color\nblue\n"}}
  - {compact: newest, expect: ok}
  - {ctl: alarm disarm, expect: {contains: "alarm:NOSPACE"}}
  - {ctl: put color green, expect: ok}
until: 13s
