version: 2
scenario: etcd-alarm-skips-permissions
on: sim:etcd
about: |
  While there is a NOSPACE alarm, members check no permissions of writes, so a client without a user deletes a key.
  A member that has restarted since the alarm does check them, and keeps the key. 3.4.23 and 3.5.16 do this.
members: [n1, n2, n3]
leader: n1
flags: {quota-backend-bytes: 65536, bcrypt-cost: 4}
vary: {case: {permitted: , diverged: }}
load: {endpoints: [n1], requests: [{at: 0s, client: 1, put: 1}, {at: 500ms, client: 1, put: 2, bytes: 70000}]}
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 1s, ctl: user add root:secret}
  - {ctl: user grant-role root root}
  - {ctl: auth enable}
  - {if: case == diverged, stop: n2, for: 100ms}
  - {at: 5s, ctl: del a, via: n1, optional: true}
  - {ctl: get a --user root:secret, via: n2}
  - {ctl: alarm disarm --user root:secret}
