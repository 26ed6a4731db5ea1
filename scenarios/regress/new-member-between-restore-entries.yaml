version: 2
scenario: new-member-between-restore-entries
about: |
  A member is restored with its old ID, so its log removes it and adds it again. A disk error keeps it from taking
  a snapshot after that, and a new member receives the two entries one at a time. Between them, the new member
  must not tell the leader that it was removed: the leader would exit, and the cluster would never recover.
members: [n1]
machines: {latency: 15ms, sync: 40ms}
flags: {election-timeout: 250, heartbeat-interval: 25, max-append-entries: 1}
timeline:
  - {at: 0s, ctl: put color blue, expect: ok}
  - {at: 500ms, ctl: snapshot save b.db, host: vault, expect: ok}
  - at: 1s
    ctl: >-
      snapshot restore b.db --name=n1 --data-dir=n1.new --initial-advertise-peer-urls=${n1.peer}
      --initial-cluster=n1=${n1.peer}
    host: vault
    expect: ok
  - {at: 2s, power-off: n1}
  - {at: 3s, start: {member: n1, dir: vault, data: n1.new}}
  - {at: 3050ms, disk: {member: n1, fail: {op: rename, count: 1}}, for: 500ms}
  - {at: 4s, ctl: "member add n2 --peer-urls=${n2.peer}", via: n1, expect: ok}
  - {start: n2}
  - {when: applied(n2) == 6, within: 3s, power-off: n2}
  - {at: 6s, start: n2}
  - {at: 9s, ctl: get color, via: n2, expect: {stdout: "color\nblue\n"}}
until: 10s
