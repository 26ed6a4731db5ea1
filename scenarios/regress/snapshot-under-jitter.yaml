version: 2
scenario: snapshot-under-jitter
about: |
  The leader crashes, and no write passes until the other follower has received a snapshot of 4 MB over a wide link with
  heavy jitter. One response that happens to be fast must not keep the pieces of the snapshot small.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 100, experimental-snapshot-catchup-entries: 50}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n2], mix: {put: 1}, values: 100B, rate: 5/s open}
timeline:
  - {at: 0s, stop: n3}
  - {at: 200ms, calls: [{Put: {key: a, value: {text: x, bytes: 20000}}, times: 210, via: n1}]}
  - {at: 2500ms, link: n1 <-> n3, delay: 0ms..480ms}
  - {at: 2500ms, link: n2 <-> n3, delay: 0ms..480ms}
  - {at: 2600ms, crash: n1}
  - {at: 3s, start: n3}
  - {when: joined(n3), within: 40s}
