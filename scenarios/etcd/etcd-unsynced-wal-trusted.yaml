version: 2
scenario: etcd-unsynced-wal-trusted
on: sim:etcd
about: |
  A follower crashes between the write and the fsync of an entry. Its next process reads the entry from the page cache
  and acknowledges it without an fsync, so the leader commits it. A power failure then takes the entry from the
  follower, which elects a leader that lacks the acknowledged write.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, crash: n3}
  - {link: n2 -> n1, messages: proposal, loss: 100%, for: 1s}   # a new entry would make n2 fsync its WAL
  - {after: 500ms, crash: {member: n2, op: sync, file: wal}, for: 100ms}
  - {at: 600ms, ctl: put a 1, via: n1, expect: ok}
  - {power-off: n2}
  - {crash: n1}
  - {after: 100ms, start: [n2, n3]}
  - {after: 5s, ctl: get a, via: n2}
