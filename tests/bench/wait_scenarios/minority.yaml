version: 2
scenario: minority
about: Among random requests and pauses, two of three members crash, so that a put fails with every seed.
members: [n1, n2, n3]
load: {clients: 2, mix: {put: 1, get: 1}, rate: 20/s open}
nemesis:
  pause: {mean-every: 1s, for: 100ms..300ms}
timeline:
  - {at: 2s, crash: [n2, n3]}
  - {at: 2500ms, ctl: put a 1, via: n1, expect: ok}
until: 8s
