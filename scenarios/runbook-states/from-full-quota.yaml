version: 2
scenario: from-full-quota
on: sim:etcd
about: |
  A runbook has to free space. Old revisions of one key have filled the quota of 2 MiB, and the alarm NOSPACE is
  active.
members: [n1, n2, n3]
flags: {quota-backend-bytes: 2097152}
runbook: true
probe: {put: 250ms}
timeline:
  - {at: 500ms, ctl: put /config/color blue, expect: ok}
  - repeat:
      times: 3
      steps: [{after: 500ms, calls: [{Put: {key: /large, value: {bytes: 50000}}, times: 30}], optional: true}]
  - {after: 500ms, ctl: put /config/color red, expect: {error: "etcdserver: mvcc: database space exceeded"}}
  - {after: 1s, runbook: begin}
