version: 2
scenario: snapshot-receiver-restarts
about: |
  A follower crashes while it receives a snapshot on the link that it has dialled, before the leader's own link was up. The
  restarted follower knows of no offer, so the leader must not wait long for its next request.
members:
  n1:
  n2:
  n3: {name: n3.test}
leader: n1
dns: {n3.test: 10.0.0.99}
flags: {snapshot-count: 20, experimental-snapshot-catchup-entries: 5}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n1], mix: {put: 1}, values: 4KiB, rate: 20/s}
timeline:
  - {at: 1s, stop: n3, for: 3s}
  - {at: 3.5s, link: n1 -> n3, rate: 100KiB/s, for: 2s}
  - {at: 5s, crash: n3, for: 500ms}
  - {at: 5.2s, dns: {n3.test: 10.0.0.3}}
  - {at: 6s, when: applied(n3) + 5 > applied(n1), within: 6s}
until: 13s
