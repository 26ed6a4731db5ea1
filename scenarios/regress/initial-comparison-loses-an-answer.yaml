version: 2
scenario: initial-comparison-loses-an-answer
about: |
  All members restart while their links lose messages, and compare their keys before they serve clients. A member
  whose request or response is lost has to ask again, or no member serves for five seconds.
members: 3
flags: {experimental-initial-corrupt-check: true, election-timeout: 250, heartbeat-interval: 50}
probe: {get: 250ms}
timeline:
  - {at: 0s, crash: all, for: 50ms}
  - {at: 100ms, link: all <-> all, loss: 100%, for: 100ms}
until: 5s
