# 7:50: `lost` belongs to the `start` of the member that begins a new cluster epoch
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: put color blue, expect: {lost: 3}}
