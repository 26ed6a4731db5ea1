version: 2
scenario: new-member-missing-from-the-backup
about: |
  n2 joins, and before it has received an entry, the cluster is restored from a backup without it. It rightly exits
  with an error that says so. The check of exits did not know that error, and failed the run.
members: [n1]
timeline:
  - {at: 0s, ctl: put color blue}
  - {at: 500ms, ctl: snapshot save b.db, host: client, via: n1}
  - at: 1s
    ctl: >-
      snapshot restore b.db --name=n1 --data-dir=n1.2 --initial-advertise-peer-urls=${n1.peer}
      --initial-cluster=n1=${n1.peer}
    host: client
  - {at: 1200ms, ctl: "member add n2 --learner --peer-urls=${n2.peer}"}
  - at: 1300ms
    start: n2
    expect: {log: does not list this member, within: 15s}    # an expected `exit` would bypass the check
  - {at: 1305ms, power-off: n1}
  - {at: 2s, start: {member: n1, dir: client, data: n1.2}}
  - {at: 18s, ctl: get color, via: n1, expect: {contains: blue}}
until: 19s
