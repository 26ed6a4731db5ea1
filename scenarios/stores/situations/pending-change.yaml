version: 2
scenario: stores-pending-change
about: |
  The leader is asked to remove a member while it hears no acknowledgement, and is then cut off. Its successor is asked
  for another removal while slow disks delay its first commit. The driver needs `remove`.
members: [n1, n2, n3, n4, n5]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 1s, link: followers -> leader, hang: true, for: 400ms}
  - {at: 1010ms, ctl: "member remove ${n5.id} --command-timeout=1s", via: leader}
  - {at: 1300ms, disk: {member: followers, slow: 50ms..150ms}, for: 5s}
  - {at: 1300ms, partition: {isolate: leader}, keep: clients, for: 3s, until-recovered: true, as: cut}
  - {when: election(leader), within: 60s, ctl: "member remove ${n4.id} --command-timeout=3s", via: leader, as: further}
  - {after: cut.end + 3s}
reaches:
  - {at: cut, when: voters == 5, optional: true}   # some stores apply a change before it commits
  - {at: further, after: cut, when: election(leader)}
