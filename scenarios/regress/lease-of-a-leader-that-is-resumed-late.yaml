version: 2
scenario: lease-of-a-leader-that-is-resumed-late
about: |
  With some seeds the recovery phase first heals n2 and n3. n2 then ends, and the paused leader is resumed only seconds
  later. That leader has not measured the pause, so its lease is not overdue.
from: {seed: 3}
members: [n1, n2]
leader: n1
flags: {strict-reconfig-check: false, election-timeout: 250, heartbeat-interval: 50}
load: [{requests: [{at: 100ms, client: 1, put: 1}]}]
timeline:
  - {at: 500ms, ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok}
  - {start: n3}
  - {at: 800ms, calls: [{LeaseGrant: {ID: 7, TTL: 2}}, {Put: {key: a, lease: 7}}]}
  - {at: 900ms, pause: n2}
  - {at: 950ms, stop: n2}
  - {at: 1s, pause: n1}
until: 1100ms
