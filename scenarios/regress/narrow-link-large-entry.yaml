version: 2
scenario: narrow-link-large-entry
about: |
  A single entry takes three election timeouts on the link to a follower. Both sides have to wait for it, although no
  ping passes meanwhile.
members: [n1, n2, n3]
leader: n1
load:
  endpoints: [n1]
  requests:
    - {at: 1s, client: 1, put: 1, bytes: 200000}
    - {at: 2s, client: 1, put: 2, bytes: 200000}
    - {at: 3s, client: 1, put: 3, bytes: 200000}
timeline:
  - {at: 0s, link: n1 -> n3, rate: 64KiB/s}
  - {at: 5s, when: applied(n3) >= commit(leader), within: 20s}
until: 26s
