version: 2
scenario: power-cut-of-all
about: >
  Does a power failure of all members lose writes?
answer: >
  No acknowledged write, as long as the disks really persist what they acknowledge as fsynced. Each member cuts off a
  half-written record at the end of its log, and the cluster elects a leader as soon as two members are back. A disk or
  hypervisor that acknowledges an fsync without persisting the data loses writes; `lying-disk` shows one such disk, and
  `lost-data-directory` the cure for a member that no longer starts. So does --unsafe-no-fsync. etcd before 3.4.22 and
  3.5.6 also has bugs that lose writes in a crash.
members: 3
load: {name: app, clients: 2, mix: {put: 1}, rate: 20/s open, timeout: 1s}
timeline:
  - {at: 2s, power-off: all, for: 2s}
until: 14s
expect:
  - {at: end, elections: ">= 1"}
