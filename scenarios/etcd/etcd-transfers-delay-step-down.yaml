version: 2
scenario: etcd-transfers-delay-step-down
on: sim:etcd
about: |
  An isolated leader is asked again and again to hand over, to one follower and then the other. Each request restarts
  the timer by which it notices that it has no quorum, so it stays the leader.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: put a 1, expect: ok}
  - {partition: {isolate: n1}, keep: clients, for: 7s}
  - repeat:
      times: 6
      steps:
        - {ctl: "move-leader ${n2.id} --command-timeout=500ms", via: n1}
        - {ctl: "move-leader ${n3.id} --command-timeout=500ms", via: n1}
until: 8s
