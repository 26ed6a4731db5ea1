version: 2
scenario: link-becomes-longer
about: |
  The round trip between the members rises by 160 ms while 1 MB/s is written. The leader must not take that for a queue
  of its own appends, and keep the small window that was enough before.
members: 3
leader: n1
load: {endpoints: [n1], mix: {put: 1}, values: 20KiB, rate: 50/s open}
timeline:
  - {at: 1s, link: all <-> all, delay: 80ms}
until: 5s
expect:
  - {at: end, served: ">= 99%"}
