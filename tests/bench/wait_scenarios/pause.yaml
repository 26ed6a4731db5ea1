version: 2
scenario: pause
about: The only member pauses, so that a put fails. Every seed has this failure, and there is little to remove.
members: [n1]
timeline:
  - {at: 100ms, ctl: put a 1}
  - {at: 200ms, pause: n1}
  - {at: 300ms, ctl: put b 2, expect: ok}
