version: 2
scenario: etcd-slow-watch-has-gaps
on: sim:etcd
about: |
  Many watches share a stream that is read slowly, while the history is compacted. Instead of being
  canceled, they go on after the events that they have missed. etcd issue 17529, fixed in 3.4.31 and
  3.5.13.
members: [n1, n2, n3]
leader: n1
load: {endpoints: [n1], mix: {put: 1}, keys: {count: 1}, values: 4KiB, rate: 10/s}
timeline:
  - at: 0s
    host: n3                    # so that the link from n2 to n3 is the watcher's
    via: n2
    calls: [{Watch: {create_request: {key: l, range_end: m}}, times: 200}, 5s]
  - {at: 300ms, link: n2 -> n3, hang: true, for: 3s}
  - {every: 500ms, compact: newest}
until: 7s
