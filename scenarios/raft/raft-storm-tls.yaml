version: 2
scenario: raft-storm-tls
on: sim:etcd
about: |
  Short faults that are aimed at the steps of Raft, and single lost messages, with TLS among the members and for etcdctl,
  which reads, writes and watches. Each new connection needs a handshake.
members: 3
tls: true
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
load: {clients: 2, mix: {put: 1, get: 1}, keys: 2, rate: 20/s open, timeout: 200ms}
apps:
  etcdctl: {tool: etcdctl, commands: [put, get, txn, watch]}
nemesis:
  partition: {mean-every: 600ms, for: 150ms..600ms, aim: [election, vote, write, commit]}
  link: {mean-every: 400ms, for: 50ms..400ms, messages: all, reset: true, aim: [campaign, election, return]}
  pause: {mean-every: 1s, for: 50ms..500ms, aim: [election, commit]}
  power-off: {mean-every: 1500ms, for: 5ms..300ms, hits: members, aim: [vote, ack, truncate, snapshot]}
  calm: 1s
avoid: known-bugs
until: 3s
