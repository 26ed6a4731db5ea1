version: 2
scenario: mixed-releases
about: >
  Do members of two releases of quorated form one cluster? Run it with `--on sim:quorated=OLD --program new=NEW`, or
  with `--on quorated=OLD`.
answer: >
  Under load, each release leads the other and sends it a snapshot, opens the directory that the other has left in a
  power failure, and takes in a new member. No write may be lost, and every response is compared with the model.
members: 3
leader: n1
flags: {snapshot-count: 50, snapshot-catchup-entries: 10}
optional-flags: [snapshot-catchup-entries]
load:
  - {name: keys, clients: 3, mix: {put: 4, get: 3, delete: 1, txn: 2, list: 1, watch: 1}, rate: 40/s open, timeout: 1s, retries: 10}
  - {name: leases, clients: 2, mix: {lease: 1, lock: 1}, rate: 2/s open}
timeline:
  # An old leader and a new follower, which needs a snapshot.
  - {at: 1s, rolling-restart: {member: n2, program: new, down: 4s}}
  # A new leader and an old follower, which needs a snapshot.
  - {transfer: n2, expect: ok}
  - {rolling-restart: {member: n3, down: 4s}}
  - {compact: newest - 20, expect: ok}
  # A new member with the old release joins.
  - {after: 6s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", expect: ok}
  - {start: n4}
  - {when: joined(n4), within: 20s}
  - {after: 1s, ctl: "member promote ${n4.id}", expect: ok}
  # All get the new release, and return to the old one.
  - {rolling-restart: {member: all, program: new, by: power-off, pause: 500ms}}
  - {after: 2s, rolling-restart: {member: all, program: first, by: power-off, pause: 500ms}}
  - {after: 2s}
expect:
  - {at: end, voters: 4, served: {keys: ">= 90%"}}
