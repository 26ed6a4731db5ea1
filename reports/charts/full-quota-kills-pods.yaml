version: 2
scenario: full-quota-kills-pods
on: sim:etcd
about: |
  Old revisions fill a quota of 2 MiB. A minute later, an operator frees the space and disarms the alarm.
pods: {}
members: [etcd-0, etcd-1, etcd-2]
probe: {put: 1s}
timeline:
  - {repeat: {times: 3, steps: [{after: 500ms, calls: [{Put: {key: large, value: {bytes: 50000}}, times: 30}]}]}}
  - {ctl: alarm list, expect: {contains: "alarm:NOSPACE"}}
  - {after: 1m, compact: newest, expect: ok}
  - {after: 1s, ctl: defrag --cluster, expect: ok}
  - {ctl: alarm disarm, expect: ok}
  - {after: 5s}
