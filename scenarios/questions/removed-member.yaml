version: 2
scenario: removed-member
about: >
  Why does a member that was removed exit at every start?
answer: >
  Its data directory has its old ID, and the cluster refuses a removed ID forever. Run `member add` for the machine,
  move the directory aside, and start it with the settings that the command prints. It joins under a new ID. If nobody
  removed it, first look for a member that was started with --force-new-cluster, which drops all others; the removed
  ones may then have the newer data.
members: 3
leader: n1
load: {name: app, endpoints: [n1, n2], mix: {put: 1}, rate: 5/s open, timeout: 1s}
timeline:
  - {at: 1s, stop: n3}
  - {at: 3s, ctl: "member remove ${n3.id}", expect: ok}
  - {at: 4s, start: n3, expect: {exit: ">= 0", within: 8s}}
  - {at: 13s, ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok}
  - {after: 500ms, start: {member: n3, dir: empty}}
  - {when: joined(n3), within: 20s}
expect:
  - {at: end, voters: 3, served: 100%}
