# 6:19: a request has one of the kinds of `mix`, with the number of its key: {at: 1s, put: 3}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
load: {requests: [{at: 1s, put: 1, get: 1}]}
