version: 2
scenario: must-longer-than-five-seconds
about: A disk stalls for 6 s, and writes may take 10 s. The clients must not give up after their usual 5 s.
members: [n1]
probe: {put: 500ms}
timeline:
  - {at: 2s, disk: {member: all, stall: true}, for: 6s}
until: 16s
expect:
  - {during: 1s .. 15s, writes: {must: 10s}}
