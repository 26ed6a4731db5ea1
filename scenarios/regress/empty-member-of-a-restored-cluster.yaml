version: 2
scenario: empty-member-of-a-restored-cluster
about: |
  A restored cluster lists n3, which starts with an empty data directory instead of one from the backup. It rightly
  exits with an error that says so. The check of exits did not know that error, and failed the run.
members: [n1, n2, n3]
timeline:
  - {at: 0s, ctl: put color blue}
  - {at: 500ms, ctl: snapshot save b.db, host: client, via: n1}
  - at: 1s
    ctl: >-
      snapshot restore b.db --name=n1 --data-dir=n1.2 --initial-advertise-peer-urls=${n1.peer}
      --initial-cluster=n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}
    host: client
  - ctl: >-
      snapshot restore b.db --name=n2 --data-dir=n2.2 --initial-advertise-peer-urls=${n2.peer}
      --initial-cluster=n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}
    host: client
  - {at: 1500ms, power-off: all}
  - {at: 2s, start: {member: n1, dir: client, data: n1.2}}
  - {at: 2s, start: {member: n2, dir: client, data: n2.2}}
  - at: 5s
    start: {member: n3, dir: empty, flags: {initial-cluster-state: existing}}
    expect: {log: and this member was not, within: 2s}    # an expected `exit` would bypass the check
  - {at: 8s, ctl: get color, via: n1, expect: {contains: blue}}
until: 9s
