version: 2
scenario: power-failure-of-all
about: |
  The power of the whole cluster fails repeatedly while clients write. Unsynced data is
  lost, torn or replaced with garbage, and unsynced directory entries are lost. No
  acknowledged write is lost, and the cluster recovers by itself. WAL segments are small and
  snapshots frequent, so that failures also happen while a file is created, renamed or
  deleted.
members: [n1, n2, n3]
flags: {wal-segment-bytes: 4096, snapshot-count: 60, experimental-snapshot-catchup-entries: 20}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
load: {clients: 4, mix: {put: 3, get: 1}, keys: {count: 20}, rate: 200/s}
timeline:
  - {at: 0s, disk: {member: [n1, n2, n3], drop: 30%, tear: 30%, trash: 20%, names: 50%}}
  - repeat:
      times: 4
      steps:
        - {when: leader != none, within: 10s}
        - {after: 300ms, power-off: all, for: 100ms..2s, as: dark}
        - {after: dark.end + 100ms}
    as: done
  - {after: done + 5s}
