version: 2
scenario: first-leader-loses-publications
about: |
  The first leader of a new cluster fails before it has committed the entries by which the others publish their client
  URLs. They have to propose these entries to the next leader, or no member serves for seven seconds.
members: [n1, n2, n3]
boot: cold
timeline:
  - {at: 0s, start: [n1, n2, n3]}
  - {when: election(leader), within: 5s, after: 200us, crash: leader, as: lost}
  - {after: lost + 4500ms, ctl: "--command-timeout=1s put color blue", via: leader, expect: ok}
until: 10s
