version: 2
scenario: etcd-auto-tls-files-not-synced
on: sim:etcd
about: |
  A member with --peer-auto-tls loses power soon after its first start. etcd has written the certificate and the key
  without fsync, so they can be empty. It makes new ones only if the files are missing, and never starts again.
members: [n1]
boot: cold
tls: members
configuration: [peer-auto-tls]
timeline:
  - {at: 0s, start: n1}
  - {ctl: put a 1}
  - {power-off: n1, for: 100ms}
until: 3s
