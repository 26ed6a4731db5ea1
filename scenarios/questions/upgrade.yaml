version: 2
scenario: upgrade
on: sim:etcd
about: >
  What does an upgrade cost? Run it with `--on sim:etcd=OLD --program new=NEW`, or with `--on etcd=OLD`.
answer: >
  The members get the new version one after the other, the leader last. From etcd 3.4.23 to 3.5.30 it costs as much as a
  rolling restart: a leader that is stopped hands over first, and clients that retry get all their requests through. A
  lock is kept. The case `first` only restarts the members; `new` upgrades them. Begin with a backup and all members
  healthy. Go one minor version at a time, from the latest patch release of the old one, and read its upgrade guide.
members: 3
vary:
  to: [first, new]              # `first` is a rolling restart without an upgrade, for comparison
load:
  - {name: plain, clients: 2, mix: {put: 1, get: 1}, rate: 20/s open, timeout: 500ms}
  - {name: retrying, clients: 2, mix: {put: 1, get: 1}, rate: 20/s open, timeout: 500ms, retries: 20}
  - {name: holder, hold: lock, ttl: 10s}
timeline:
  - {at: 1s, rolling-restart: {member: all, program: "${to}", down: 1s, pause: 2s}, as: restart}
  - {after: restart + 6s}       # etcd raises the version of the cluster within 4 s
expect:
  - {at: end, served: {retrying: 100%}, losses: 0, longest-write-outage: "<= 2s"}
