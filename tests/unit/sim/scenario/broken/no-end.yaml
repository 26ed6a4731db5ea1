# 2:1: `until` is missing: the time at which the timeline ends
version: 1
scenario: t
members: [n1]
