# 6:37: `requests` must be sorted by time
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
load: {requests: [{at: 2s, put: 1}, {at: 1s, get: 1}]}
