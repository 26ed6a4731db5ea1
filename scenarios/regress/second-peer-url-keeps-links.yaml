version: 2
scenario: second-peer-url-keeps-links
about: |
  The leader gains and loses a second peer URL while clients write through its followers. Members once dropped their
  links at each change of the URLs, although the one in use stayed, and the proposals on these links were lost.
members: [n1, n2, n3]
leader: n1
machines: {latency: 15ms}
load: {clients: 4, mix: {put: 1}, rate: 100/s open, endpoints: [n2, n3]}
timeline:
  - at: 200ms
    repeat:
      times: 10
      steps:
        - {after: 100ms, ctl: "member update ${n1.id} --peer-urls=http://10.0.0.1:2390,${n1.peer}", expect: ok}
        - {after: 100ms, ctl: "member update ${n1.id} --peer-urls=${n1.peer}", expect: ok}
until: 6s
