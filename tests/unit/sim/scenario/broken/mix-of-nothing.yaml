# 6:13: `mix` is empty; write for instance {put: 1, get: 3}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
load: {mix: {put: 0}}
