version: 2
scenario: etcd-defragment-crash-leaves-file
on: sim:etcd
about: |
  A member crashes before it renames its defragmented copy of the database. Earlier versions removed such a db.tmp file
  when they listed their snapshots at startup. Since 3.7 the start lists none, so each such crash leaves a whole copy.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 100ms, crash: {member: n1, op: rename}, for: 100ms}
  - {at: 100ms, ctl: defrag --command-timeout=1s}
audit: full
until: 3s
