# 6:21: `latency` is 150us to 1s
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
machines: {latency: 2s}
