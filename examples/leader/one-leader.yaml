version: 2
scenario: one-leader
on: sim:etcd
members: [n1, n2, n3]
apps:
  worker: {instances: 3, ready: "^started", leads: "^leading", yields: "^following"}
timeline:
  - {when: "leaders(worker) == 1", within: 30s, as: led}
  - {after: led + 2s, partition: {isolate: worker.leader}, for: 15s}
until: 40s
expect:
  - {at: end, most-leaders: {worker: 1}, longest-without-holder: {worker: "<= 15s"}}
