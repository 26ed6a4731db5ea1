version: 2
scenario: way-back
on: sim:etcd
about: >
  Is there a way back from an upgrade? Run it with `--on sim:etcd=OLD --program new=NEW`, for two minor versions such as
  3.4.23 and 3.5.30.
answer: >
  While one member still has the old version, the others can return to it with their data. Once all have the new one,
  etcd raises the version of the cluster, and the old one refuses to start. Then only a backup from before the upgrade
  leads back: the cluster is down meanwhile, and loses all later writes. Watchers then need a revision bump; see
  `restore-and-watchers`. From 3.6 on there is a better way: see `downgrade`.
members: 3
leader: n3
vary:
  upgraded: [two, all]
load: {name: app, clients: 2, mix: {put: 1, get: 1}, rate: 20/s open, timeout: 500ms, retries: 3}
timeline:
  - {at: 1s, ctl: put before kept, expect: ok}
  - {ctl: snapshot save before.db, host: vault, via: n3, expect: ok}
  - {rolling-restart: {member: [n1, n2], program: new, pause: 1s}}
  - {if: upgraded == all, rolling-restart: {member: n3, program: new}}
  - {after: 6s, ctl: put after written, expect: ok}      # etcd raises the version of the cluster within 4 s

  - {if: upgraded == two, rolling-restart: {member: [n1, n2], program: first, pause: 1s}}

  - {if: upgraded == all, stop: n1}
  - {if: upgraded == all, start: {member: n1, program: first}, expect: {exit: 1, within: 10s}, as: refused}
  - {if: upgraded == all, after: refused + 2s, stop: [n2, n3]}
  - {if: upgraded == all, host: vault, expect: ok, ctl: "snapshot restore before.db --name n1 --data-dir n1.etcd --initial-cluster-token back --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}"}
  - {if: upgraded == all, host: vault, expect: ok, ctl: "snapshot restore before.db --name n2 --data-dir n2.etcd --initial-cluster-token back --initial-advertise-peer-urls ${n2.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}"}
  - {if: upgraded == all, host: vault, expect: ok, ctl: "snapshot restore before.db --name n3 --data-dir n3.etcd --initial-cluster-token back --initial-advertise-peer-urls ${n3.peer} --initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}"}
  - {if: upgraded == all, start: {member: n1, program: first, dir: vault, data: n1.etcd}, expect: {lost: ">= 1"}}
  - {if: upgraded == all, start: {member: n2, program: first, dir: vault, data: n2.etcd}}
  - {if: upgraded == all, start: {member: n3, program: first, dir: vault, data: n3.etcd}}

  - {when: joined(n1) and joined(n2) and joined(n3), within: 30s}
  - {after: 3s}
expect:
  - {at: end, if: upgraded == two, keys: {before: kept, after: written}, longest-write-outage: "<= 2s"}
  - {at: end, if: upgraded == all, keys: {before: kept, after: }}
