version: 1
scenario: etcd-health-fails-during-auth-change
about: |
  A health check reads a key with a token of root that it takes at its start. If the member then enables authentication,
  or changes a user or role, it denies its own read and reports that it is not healthy.
members: [n1]
flags: {bcrypt-cost: 4}
load: {clients: 16, rate: 400/s open, mix: {random-gateway: 1}}
avoid: [keys-only, watch-filters, odd-gateway-watches]
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {every: 100ms, ctl: auth enable}
  - {every: 130ms, ctl: auth disable --user root:secret}
until: 500ms
