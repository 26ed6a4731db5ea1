version: 2
scenario: grow-one-by-one
about: |
  One member becomes five: each new member is added and started before the next one is added. Only
  the second member can stall the cluster, so it is started at once.
members: [n1]
probe: {put: 500ms}
timeline:
  - {at: 1s, ctl: "member add n2 --peer-urls=${n2.peer}", expect: ok}
  - {start: n2}
  - {when: voters == 2 and stable(7s), within: 15s}
  - {ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok}
  - {start: n3}
  - {when: voters == 3 and stable(7s), within: 15s}
  - {ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok}
  - {start: n4}
  - {when: voters == 4 and stable(7s), within: 15s}
  - {ctl: "member add n5 --peer-urls=${n5.peer}", expect: ok}
  - {start: n5, as: last}
  - {when: voters == 5 and stable(7s), within: 15s, as: grown}
  - {ctl: member list, expect: {contains: ["started, n1", "started, n5"]}}
  - {crash: [n1, n2], as: crashed}
  - {after: crashed + 8s, ctl: put still here, expect: ok}
expect:
  - {during: last .. grown, writes: must}
  - {at: end, voters: 5, quorum: 3}
