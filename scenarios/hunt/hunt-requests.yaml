version: 2
scenario: hunt-requests
about: |
  One client calls every RPC of a single member, with each field absent or at an edge value, and sends right and wrong
  HTTP requests to both of its ports. No request may crash or hang the member. With `campaign --baseline`, the summary
  lists how the responses of two builds differ.
members: [n1]
flags: {bcrypt-cost: 4, enable-v2: true}
optional-flags: [enable-v2]
load: {mix: {random-edges: 1}}
avoid: known-bugs
until: 30s
gc: rare
