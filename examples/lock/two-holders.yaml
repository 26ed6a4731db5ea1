version: 2
scenario: two-holders
on: sim:etcd
about: |
  `etcdctl lock NAME COMMAND` lets its command continue when the lock's lease has expired. So a holder
  that is cut off for longer than that works at the same time as the next one. Run it with --app job=./holder.sh.
members: [n1, n2, n3]
known-stalls: warn
apps:
  job: {instances: 2, leads: "^working", yields: "^done"}
timeline:
  - {when: "leaders(job) == 1", within: 30s, as: locked}
  - {after: locked + 1s, partition: {isolate: job.leader}, for: 6s}
  - {when: "leaders(job) == 2", within: 10s}
  - {when: "leaders(job) == 1", within: 15s}
expect:
  - {at: end, most-leaders: {job: 2}}
