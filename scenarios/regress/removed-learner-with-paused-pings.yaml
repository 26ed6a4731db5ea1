version: 2
scenario: removed-learner-with-paused-pings
about: |
  In a large cluster, a learner pings only the leader often. n7 hears neither of a new leader nor of its own removal, and
  the ends of its links are lost. It notices them with its next pings, up to 3.5 s later, and only then ends.
from: {seed: 5, scenario: nightly}
members: [n1, n2, n3, n4, n5, n6]
spares: [n7, n8, n9, n10, n11, n12, n13, n14, n15, n16, n17, n18, n19, n20, n21, n22, n23]
machines: {latency: 15ms, sync: 40ms, tcp-backoff: false}   # as in the recorded run
flags: {max-learners: 3, bcrypt-cost: 4, election-timeout: 250, heartbeat-interval: 50, pre-vote: false, strict-reconfig-check: true, max-append-entries: 1024, snapshot-count: 40, experimental-snapshot-catchup-entries: 5, wal-segment-bytes: 67108864, log-memory-bytes: 2097152, self-check: true, max-turn-keys: 1, experimental-compaction-batch-limit: 1, auto-compaction-retention: 200ms, experimental-corrupt-check-time: 500ms, max-txn-ops: 3, experimental-watch-progress-notify-interval: 200ms, experimental-lease-checkpoint-interval: 300ms}
optional-flags: [snapshot-catchup-entries, lease-checkpoint-interval, log-memory-bytes, max-append-entries, max-learners, max-turn-keys, self-check, wal-segment-bytes]
load:
  - name: focus
    clients: 3
    keys: {count: 4}
    requests:
      - {at: 1.187854ms, client: 3, random-put: 443534230, bytes: 99}
      - {at: 4.607392ms, client: 1, random-compact: 124459233, bytes: 55}
      - {at: 7.678457ms, client: 2, random-range: 643215855, bytes: 44}
      - {at: 1.007230634s, client: 3, random-compact: 388112007, bytes: 10}
      - {at: 2.000650172s, client: 1, random-range: 87229278, bytes: 77}
      - {at: 2.003721237s, client: 2, random-range: 329098583, bytes: 60}
      - {at: 3.003273414s, client: 3, random-range: 306029747, bytes: 58}
      - {at: 3.006692952s, client: 1, random-range: 424449445, bytes: 92}
      - {at: 3.009764017s, client: 2, random-range: 62285069, bytes: 63}
      - {at: 4.009316194s, client: 3, random-range: 416928371, bytes: 100}
  - name: readers
    clients: 1
    keys: {count: 1}
    requests:
      - {at: 385.144248ms, random-maintenance: 342342669}
      - {at: 862.067324ms, random-maintenance: 203159604}
      - {at: 1.3389904s, random-maintenance: 64827762}
      - {at: 1.815913476s, random-maintenance: 435650560}
      - {at: 2.292836552s, random-maintenance: 776972894}
      - {at: 2.769759628s, random-maintenance: 788074310}
      - {at: 3.246682704s, random-maintenance: 454191972}
      - {at: 3.72360578s, random-maintenance: 284793597}
timeline:
  - {at: 1ns, ctl: "member add n7 --peer-urls=${n7.peer} --learner", as: step-1}
  - {after: step-1 + 234.5ms, ctl: member list, as: step-2}
  - {after: step-2, start: n7, as: step-3}
  - {after: step-3, ctl: "member add n8 --peer-urls=${n8.peer} --learner", as: step-4}
  - {after: step-4 + 151.5ms, ctl: member list, as: step-5}
  - {after: step-5, start: n8}
  - {at: 5.834105ms, ctl: "--command-timeout=10s alarm disarm", via: leader, as: step-7}
  - {at: 208.858352ms, ctl: compaction 1, via: leader, as: step-8}
  - {at: 770.404167ms, ctl: "member remove ${n2.id}", as: step-9}
  - {at: 770.404167ms, ctl: "member remove ${n1.id}", via: n6, as: step-10}
  - {at: 810.630562ms, partition: [[n3, n4, n7], [n1, n2, n5, n6, n8]], for: 664.919353ms, as: step-11}
  - {at: 1.160196328s, link: "n1, n2, n3, n4, n5, n6, n7, n8 -> n1, n2, n3, n4, n5, n6, n7, n8", loss: 5%, duplicate: 12%, reorder: 1%, reset: 0.0370%, clients: true, delay: 0s..16ms, for: 1.480772629s, as: step-12}
  - {at: 1.416612935s, ctl: "member remove ${n7.id}", as: step-13}
  - {at: 1.416612935s, link: n7 -> n6, hang: true, delay: 0s, for: 380.207977ms, as: step-14}
  - {at: 1.416612935s, link: n7 -> n1, hang: true, delay: 0s, for: 538.63278ms, as: step-15}
  - {at: 1.416612935s, link: n7 -> n8, hang: true, delay: 0s, for: 279.713115ms, as: step-16}
  - {at: 1.416612935s, link: n7 -> n2, hang: true, delay: 0s, for: 737.684273ms, as: step-17}
  - {at: 1.416612935s, link: n7 -> n3, hang: true, delay: 0s, for: 705.329522ms, as: step-18}
  - {at: 1.416612935s, link: n7 -> n5, hang: true, delay: 0s, for: 391.70009ms, as: step-19}
  - {at: 1.554891902s, ctl: alarm disarm, as: step-20}
  - {at: 1.652342298s, partition: {isolate: n7}, for: 593.207002ms, as: step-21}
until: 12.4s
