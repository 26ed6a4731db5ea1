# 2:1: `until` is missing: the time at which the timeline ends
version: 2
scenario: t
members: [n1]
