version: 2
scenario: raft-read-at-new-leader
about: |
  The leader commits a write and is lost before the followers know that. Its successor gets reads while its first entry
  cannot commit, and so does the old leader.
members: [n1, n2, n3]
leader: n1
machines: {latency: 5ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
load: {clients: 3, mix: {get: 1}, keys: 1, rate: 40/s open, timeout: 150ms}
timeline:
  - {at: 90ms, link: "n1 -> n2, n3", messages: heartbeat, loss: 100%, for: 1s}
  - {at: 100ms, calls: {Put: {key: a, value: x}, timeout: 200ms}, via: n1}
  - {at: 99ms, when: ack(n2) or ack(n3), within: 5s, link: "n1 -> n2, n3", messages: append, loss: 100%, for: 1s}
  - {at: 130ms, partition: {isolate: n1}, keep: clients, for: 900ms, as: fall}
  - {at: 130ms, link: n2 <-> n3, messages: append, loss: 100%, for: 500ms..800ms}
  - {at: 200ms, repeat: {times: 6, steps: [{after: 20ms, calls: [{Range: {key: a}, via: n2, wait: false, timeout: 80ms},
                                                                {Range: {key: a}, via: n3, timeout: 80ms}]}]}, as: read}
  - {at: 700ms, calls: [{Put: {key: a, value: y}, via: n2, timeout: 200ms}, {Range: {key: a}, via: n1, timeout: 100ms}]}
reaches:
  - {at: fall, when: commit(n1) > commit(n2) and commit(n1) > commit(n3)}
  - {after: fall, before: read, when: election(n2) or election(n3)}
until: 1500ms
