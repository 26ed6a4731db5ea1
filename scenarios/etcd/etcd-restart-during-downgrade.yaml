version: 2
scenario: etcd-restart-during-downgrade
on: sim:etcd
about: |
  A member is down while a downgrade is canceled. Its database still says that the downgrade is enabled, so etcd 3.5
  refuses to start, and never learns of the cancellation.
members: [n1, n2, n3]
timeline:
  - {at: 0s, ctl: put a 1, expect: ok}
  - {ctl: downgrade enable previous}
  - {after: 300ms, stop: n3}
  - {after: 3s, ctl: downgrade cancel, via: n1}
  - {start: n3}
  - {after: 1s}
# The steps expect no response because of the known bug downgrade-unanswered.
reaches:
  - printed(all, "ready to downgrade")
settle: none
