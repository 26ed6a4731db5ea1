# 5:7: `from` needs `seed`, the seed of the recorded run
version: 2
scenario: t
members: [n1, n2, n3]
from: {build: x}
until: 10s
