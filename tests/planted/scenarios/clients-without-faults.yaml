version: 2
scenario: clients-without-faults
about: |
  Clients watch, lock, renew and compact, and each is answered in time.
members: [n1, n2, n3]
leader: n1
until: 12s
timeline:
  - {at: 2s, ctl: put a 1}
  - {at: 2s, via: n2, calls: [{Watch: {create_request: {key: a, watch_id: 7}}}, 100ms, {Watch: {cancel_request: {watch_id: 7}}}, 3s]}
  - {at: 2s, calls: [{LeaseGrant: {ID: 1, TTL: 60}}, {LeaseGrant: {ID: 2, TTL: 60}}, {LeaseGrant: {ID: 3, TTL: 60}}, {Lock: {name: l, lease: 1}}]}
  - {at: 3s, calls: {Lock: {name: l, lease: 2}, timeout: 2s}}
  - {at: 3s, via: n2, calls: [{LeaseKeepAlive: {ID: 3}}, 3s]}
  - {at: 3500ms, calls: {Lock: {name: l, lease: 3}, timeout: 8s}}
  - {at: 7s, ctl: get l --prefix}
  - {at: 8s, calls: {LeaseRevoke: {ID: 1}}}
  - {at: 8500ms, ctl: get l --prefix}
  - {at: 9s, via: n2, calls: {Compact: {revision: 2, physical: true}, timeout: 2s}}
