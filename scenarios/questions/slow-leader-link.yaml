version: 2
scenario: slow-leader-link
about: >
  Does a leader with a slow network slow down reads at its followers?
answer: >
  Yes. For a linearizable read, a follower asks the leader for its commit index, and the leader first confirms with a
  quorum that it still leads. Serializable reads stay fast, but may be stale. The leader stays as long as its heartbeats
  arrive; `move-leader` replaces it.
members: 3
leader: n1
load:
  - {name: linearizable, mix: {get: 1}, endpoints: [n2, n3], rate: 4/s open}
  - {name: serializable, mix: {get-serializable: 1}, endpoints: [n2, n3], rate: 4/s open}
timeline:
  - {at: 0s, link: n1 -> other-members, delay: 300ms}
until: 5s
expect:
  - {at: end, elections: 0, latency: {linearizable: {p50: ">= 600ms"}, serializable: {p50: "<= 100ms"}}}
