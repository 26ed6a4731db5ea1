version: 2
scenario: primary-cut-off
on: sim:etcd
about: |
  The primary of three Patroni instances cannot reach etcd for longer than its lock lasts, and
  returns. Run it with --app db=./start.sh; on real processes, as an ordinary user.
members: [n1, n2, n3]
known-stalls: warn
apps:
  db:
    instances: 3
    ready: "^no action"
    leads: "the leader with the lock|^promoted self|^initialized a new cluster|^acquired session lock"
    yields: "^[Dd]emot|a secondary, and following"
timeline:
  - {when: "ready(db) and leaders(db) == 1", within: 2m, as: formed}
  - {after: formed + 3s, partition: {isolate: db.leader}, for: 30s, as: cut}
  - {after: cut.end + 25s, as: watched}
expect:
  - {at: end, most-leaders: {db: 1}, leader-changes: {db: 1}, longest-without-holder: {db: "<= 25s"}}
