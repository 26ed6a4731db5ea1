version: 2
scenario: etcd-skipped-ticks-depose-leader
on: sim:etcd
about: |
  A restarted follower advances its election timer by all but two ticks when its second peer connects, even if it has
  followed a leader for long. It starts an election if the next heartbeat takes two ticks. Here its ticks are shorter
  than the leader's, which makes that likely. --initial-election-tick-advance=false prevents it.
members: {n1: , n2: , n3: {flags: {heartbeat-interval: 26}}}
leader: n1
flags: {heartbeat-interval: 130, election-timeout: 650}
timeline:
  - repeat:
      times: 8
      steps:
        - {after: 200ms, partition: n2 <-> n3, for: 2500ms..2700ms}
        - {crash: n3, for: 50ms}
        - {after: 3s, ctl: put a 1}
