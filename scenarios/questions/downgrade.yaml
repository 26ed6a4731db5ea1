version: 2
scenario: downgrade
on: sim:etcd
about: >
  How does a cluster of etcd 3.6 return to 3.5 without losing a write? Run it with `--on sim:etcd=OLD --program
  new=NEW`.
answer: >
  After the upgrade, `downgrade enable` lowers the version of the cluster, and each member rewrites its data for it.
  Then the members get the old version one after the other, as in an upgrade. For other versions, change the number in
  the commands. From 3.6.14 to 3.5.30, clients that retry get all their requests through. Take a backup first, and
  remove the flags that the old version lacks.
members: 3
load: {name: app, clients: 2, mix: {put: 1, get: 1}, rate: 20/s open, timeout: 500ms, retries: 20}
timeline:
  - {at: 1s, rolling-restart: {member: all, program: new, pause: 1s}}
  - {after: 10s, ctl: put after written, expect: ok}
  - {ctl: downgrade validate 3.5, program: new, expect: {contains: validate success}}
  - {ctl: downgrade enable 3.5, program: new, expect: {contains: enable success}}
  - {after: 10s, rolling-restart: {member: all, program: first, pause: 1s}}
  - {after: 6s}
expect:
  - {at: end, keys: {after: written}, served: 100%}
