version: 2
scenario: calls-on-connections-to-an-earlier-process
about: |
  A follower loses power briefly. Each of its clients notices that only when its next write fails. These failures in a
  row are no stall of the new process.
members: [n1, n2, n3]
leader: n1
load: {clients: 8, mix: {put: 1}, rate: 4/s, endpoints: [n2]}
timeline: [{at: 4s, power-off: n2, for: 10ms}]
until: 7s
