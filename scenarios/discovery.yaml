version: 2
scenario: discovery
about: |
  Three members find each other through a discovery service. It is down while the second one starts, and that one
  crashes while it waits for the third. Nothing is lost by that: registrations are kept, and members ask again. A
  fourth member comes too late and exits. Once the cluster has formed, it does not need the service any more.
members: [n1, n2, n3, n4]
discovery: 3
boot: cold
probe: {put: 500ms}
timeline:
  - {at: 1s, start: n1}
  - {at: 2s, discovery: down, for: 8s, as: outage}
  - {at: 3s, start: n2}                             # asks again after 2, 4 and 8 seconds
  - {after: outage.end + 10s, crash: n2, for: 2s, as: loss}
  - {after: loss.end + 1s, start: n3, as: third}
  - {when: leader != none and stable(1s), within: 15s, as: formed}
  - {start: n4, expect: {exit: 1, log: ["discovery: cluster is full"], within: 5s}}
  - {ctl: member list, expect: {contains: ["started, n1", "started, n2", "started, n3"]}}
  - {after: 5s, discovery: down}                     # the cluster does not notice
  - {crash: n2, for: 1s, as: again}
until: 50s
expect:
  - {during: 0s .. third, writes: cannot}
  - {during: formed .. again, writes: must}
  - {during: again.end + 5s .. 50s, writes: must}
  - {at: end, voters: 3, quorum: 2}
