version: 2
scenario: steps
about: A short run of one member. Its put has few file operations for `sweep`, and its defragmentation has many.
members: [n1]
probe: {put: 1s}
timeline:
  - {at: 500ms, ctl: put a 1, as: put}
  - {at: 1200ms, ctl: defrag, as: defrag}
until: 2s
