version: 2
scenario: reset-that-only-the-member-sees
about: |
  A firewall rejects an event with a reset. The watcher learns of that at its next ping, long after the fault.
members: [n1, n2, n3]
load: {name: watcher, endpoints: n1, hold: watch}
timeline:
  - {at: 1s, link: n1 -> n1, clients: true, reject: reset, for: 1s}
  - {at: 1500ms, ctl: put load-1 a, via: n2}
until: 20s
