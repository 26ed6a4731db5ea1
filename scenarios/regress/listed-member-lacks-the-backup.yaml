version: 2
scenario: listed-member-lacks-the-backup
about: |
  A cluster of four is restored as three with new IDs, but only two of them get the backup. The third is started
  with an empty directory. It rightly exits, so the recovery phase must not wait for it as for a new member.
from: {seed: 1, recoveries: true} # as in a random run, n3 takes its settings from `member list`
members: [n1, n2, n3, n4]
timeline:
  - {at: 0s, ctl: snapshot save b.db, host: client, via: n4, expect: ok}
  - ctl: >-
      snapshot restore b.db --name=n1 --data-dir=n1.new --initial-advertise-peer-urls=${n1.peer}
      --initial-cluster=n1=${n1.peer},n2=${n2.peer},n3=${n3.peer} --initial-cluster-token=restored
    host: client
    expect: ok
  - ctl: >-
      snapshot restore b.db --name=n2 --data-dir=n2.new --initial-advertise-peer-urls=${n2.peer}
      --initial-cluster=n1=${n1.peer},n2=${n2.peer},n3=${n3.peer} --initial-cluster-token=restored
    host: client
    expect: ok
  - {power-off: all}
  - {start: {member: n1, dir: client, data: n1.new}}
  - {start: {member: n2, dir: client, data: n2.new}}
  - {ctl: member list}
  - {at: 3s, start: {member: n3, dir: empty}}
until: 5s
