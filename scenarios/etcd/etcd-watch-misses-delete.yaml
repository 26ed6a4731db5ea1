version: 2
scenario: etcd-watch-misses-delete
on: sim:etcd
about: |
  A key is deleted at the revision at which the history is then compacted. A watch from that revision
  is accepted, but does not get the deletion. etcd issue 18089, fixed in 3.4.34 and 3.5.16.
members: [n1]
timeline:
  - at: 0s
    calls:
      - Put: {key: a, value: x}
      - DeleteRange: {key: a}
      - Put: {key: a, value: y}
      - Compact: {revision: 3, physical: true}
      - Watch: {create_request: {key: a, start_revision: 3}}
      - 1s
