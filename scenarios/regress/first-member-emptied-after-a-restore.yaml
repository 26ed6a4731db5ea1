version: 2
scenario: first-member-emptied-after-a-restore
about: |
  The only initial member ran from a restored backup, and a random step started it with an empty directory, although
  it had not been added again. It founded the first cluster anew. Such a step now leaves it its data.
from: {seed: 1, recoveries: true}
members: [n1]
timeline:
  - {at: 0s, ctl: put color blue}
  - {at: 500ms, ctl: snapshot save b.db, host: client, via: n1}
  - at: 1s
    ctl: >-
      snapshot restore b.db --name=n1 --data-dir=n1.2 --initial-cluster-token=restored
      --initial-advertise-peer-urls=${n1.peer} --initial-cluster=n1=${n1.peer}
    host: client
  - {at: 1500ms, power-off: n1}
  - {at: 2s, start: {member: n1, dir: client, data: n1.2}}
  - {at: 2001ms, power-off: n1}
  - {at: 4s, start: {member: n1, dir: empty}}
  - {at: 6s, ctl: get color, expect: {contains: blue}}
until: 7s
