# 6:14: `rate` is the requests per second of all clients together, for instance 200/s or 0.5/s; with 200/s open, they do not wait for responses
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
load: {rate: 100/}
