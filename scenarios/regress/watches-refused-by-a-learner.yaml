version: 2
scenario: watches-refused-by-a-learner
about: |
  A learner refuses each watch and resets its stream, and the client tries again. After 8,192 resets the client took
  them for a flood and closed the connection, with all calls on it.
members: [n1]
spares: [n2]
load: {clients: 1, mix: {watch: 1}, rate: 100/s open, endpoints: [n2]}
timeline:
  - {at: 0s, ctl: "member add n2 --peer-urls=${n2.peer} --learner", as: added}
  - {after: added + 100ms, start: n2}
until: 6s
expect:
  - {at: end, served: {load-1: 0%}}
