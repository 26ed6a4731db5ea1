version: 2
scenario: split-brain-loses-no-write-of-the-recovery
about: |
  An added member founds a cluster of its own, which lacks one write. After the timeline, Quorate writes to the old
  cluster to see that it serves. That write does not count as lost.
members: 1
timeline:
  - {ctl: "member add n2 --learner --peer-urls=${n2.peer}", expect: ok}
  - start: {member: n2, flags: {initial-cluster-state: new, initial-cluster: "n2=${n2.peer}"}}
    expect: {lost: 1}
  - {when: role(n2) == leader, within: 30s}
  - {ctl: put a left, via: n2, expect: ok}
  - {ctl: put a right, via: n1, expect: ok}
  - {after: 500ms}
