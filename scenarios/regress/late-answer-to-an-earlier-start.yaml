version: 2
scenario: late-answer-to-an-earlier-start
about: |
  The leader asks a paused member for its hash, restarts, and asks again at another revision. The member
  then responds to the first question. If the leader takes this for a response to the second one, it raises the
  alarm CORRUPT, and all writes are refused.
members: [n1]
spares: [n2]
flags: {experimental-corrupt-check-time: 500ms}
probe: {put: 50ms}
timeline:
  - {at: 0s, ctl: "member add n2 --peer-urls=${n2.peer} --learner", as: added}
  - {after: added + 300ms, start: n2}
  - {at: 2s, crash: n1, for: 50ms}
  - {at: 2300ms, pause: n2, for: 1300ms}
  - {at: 2700ms, crash: n1, for: 50ms}
until: 6s
expect:
  - {during: 4s .. 6s, writes: must}
