version: 2
scenario: dns-address-changes
about: |
  A cluster moves to another network: all members stop, and start with new addresses. Their peer URLs have host names,
  so no membership change is needed, but they find each other only when the names have the new addresses. One name is
  wrong at first, which costs nothing: it is enough that either member of a pair can connect to the other.
members:
  n1: {name: n1.test}
  n2: {name: n2.test}
  n3: {name: n3.test}
dns: {n1.test: n1, n2.test: n2, n3.test: n3}
probe: {put: 500ms}
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, stop: [n1, n2, n3], as: stopped}
  - {at: 4s, start: {member: n1, address: 10.0.1.1}}
  - {at: 4s, start: {member: n2, address: 10.0.1.2}}
  - {at: 4s, start: {member: n3, address: 10.0.1.3}}
  - {at: 7s, dns: {n1.test: 10.0.1.1, n2.test: 10.0.1.2, n3.test: 10.0.1.1}, as: moved}
  - {at: 17s, dns: {n3.test: 10.0.1.3}}
until: 30s
expect:
  - {during: stopped .. moved, writes: cannot}
  - {during: moved + 6s .. 30s, writes: must}
  - {at: end, voters: 3, keys: {color: blue}}
