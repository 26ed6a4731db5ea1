# 7:33: `expect` of a start is ok, error, or a map with `error`, `exit` or `log`; or with `lost`, if the start begins a new cluster epoch
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, start: n1, expect: {within: 5s}}
