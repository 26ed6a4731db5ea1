version: 2
scenario: etcd-removed-leader-reads-alone
on: sim:etcd
about: |
  The leader of two voters removes itself. One voter is left, so it confirms reads without asking anyone, although it is
  not that voter. It runs for another second, in which the other member is elected and overwrites the key.
members: {n1: {flags: {election-timeout: 1000}}, n2: }   # so n1 does not step down first
leader: n1
flags: {heartbeat-interval: 30, election-timeout: 150}
timeline:
  - {at: 0s, ctl: put a old}
  - {link: n2 -> n1, delay: 20ms, for: 200ms}
  - {ctl: "member remove ${n1.id}", via: n1}
  - {after: 5ms, partition: {isolate: n1}, keep: clients, for: 2s}   # or n2 would tell n1 to stop at once
  - {when: leader == n2, within: 1s, ctl: put a new, via: n2}
  - {ctl: get a --command-timeout=500ms, via: n1, optional: true}
until: 3s
