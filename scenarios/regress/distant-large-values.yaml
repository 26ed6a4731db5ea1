version: 2
scenario: distant-large-values
about: |
  A distant client puts and gets 2 MB a second. With the first windows of HTTP/2, its link would carry an eighth of that.
members: [n1]
sites: {east: [n1], west: []}
round-trip: {east <-> west: 250ms}
load: {name: app, site: west, mix: {put: 1, get: 1}, keys: 1, values: 200KiB, rate: 10/s open, timeout: 1500ms}
until: 3s
expect:
  - {at: end, served: ">= 100%"}
