version: 2
scenario: etcd-watch-from-key-skips-permissions
on: sim:etcd
about: |
  A user who may read one key watches all keys from that one on, and gets the events of the others. The member
  takes the open range for a single key when it checks the permission.
members: [n1]
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: role add one}
  - {ctl: role grant-permission one read a}
  - {ctl: user add zed:secret}
  - {ctl: user grant-role zed one}
  - {ctl: auth enable}
  - {after: 300ms, ctl: put b hidden --user root:secret}
  - calls:
      - {Watch: {create_request: {key: a, range_end: {hex: "00"}, start_revision: 1}}, user: "zed:secret"}
      - 500ms
