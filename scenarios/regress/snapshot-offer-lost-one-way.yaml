version: 2
scenario: snapshot-offer-lost-one-way
about: |
  The host name of a follower leads to an address where nothing listens, so the leader can only respond on the link
  that the follower dials. The follower crashes when the leader has offered it a snapshot there. After its restart
  the leader has to repeat the offer soon.
members:
  n1:
  n2:
  n3: {name: n3.test}
leader: n1
dns: {n3.test: 10.0.0.99}
flags: {snapshot-count: 10, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries]
load: {endpoints: [n1], clients: 4, mix: {put: 1}, rate: 200/s open}
timeline:
  - {at: 1s, crash: n3, for: 500ms}
  - {at: 1.4s, link: n1 -> n3, delay: 300ms, for: 800ms}
  - {at: 2.1s, link: n1 <-> n3, reset: true}
  - {at: 2.2s, when: applied(n3) + 20 > applied(n1), within: 2500ms}
until: 6s
