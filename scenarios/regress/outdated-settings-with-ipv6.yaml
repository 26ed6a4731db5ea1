version: 2
scenario: outdated-settings-with-ipv6
about: |
  A new member refuses its outdated settings, and its error lists the members. The testbed cut their IPv6 URLs at
  the first bracket, so it left them out of the settings for the next start.
from: {seed: 1}
members:
  n1: {peer: "[fd00::1]:2380", client: "[fd00::1]:2379"}
  n2: {peer: "[fd00::2]:2380", client: "[fd00::2]:2379"}
  n3: {peer: "[fd00::3]:2380", client: "[fd00::3]:2379"}
spares: [n4]
leader: n1
timeline:
  - {at: 1s, ctl: "member add n4 --peer-urls=${n4.peer} --learner", expect: ok}
  - {at: 2s, ctl: "member remove ${n3.id}", via: n1, expect: ok}
  - {at: 3s, start: n4}
  - {at: 6s, start: n4}
  - {at: 9s, ctl: "member promote ${n4.id}", via: n1, expect: ok}
