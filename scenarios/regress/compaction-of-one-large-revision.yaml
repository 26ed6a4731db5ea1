version: 2
scenario: compaction-of-one-large-revision
about: |
  One revision deletes hundreds of keys, and a compaction removes one of them in each step. It stays
  at that revision for seconds, while the key space becomes almost empty. It has not stalled.
members: [n1]
flags: {experimental-compaction-batch-limit: 1}
timeline:
  - {at: 0s, repeat: {times: 400, steps: [{calls: {Put: {key: "k${round}"}}}]}}
  - {at: 3s, ctl: del k --prefix, expect: {stdout: "400\n"}}
  - {ctl: put a 1, as: last}
  - {ctl: "compaction ${last.revision}", expect: ok}
  - {repeat: {times: 80, steps: [{after: 50ms, calls: {DeleteRange: {key: b}}}]}}
  - {ctl: put a 2, as: later}
  - {ctl: "compaction --physical ${later.revision}", expect: ok}
until: 8s
