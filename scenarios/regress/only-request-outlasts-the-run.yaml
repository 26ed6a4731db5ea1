version: 2
scenario: only-request-outlasts-the-run
about: |
  The only request of the client is the life of a lease. Its writes are acknowledged, but it has not ended when the
  run does. The cluster has not stalled.
members: [n1]
load: {requests: [{at: 1500ms, client: 1, lease: }]}
until: 2s
