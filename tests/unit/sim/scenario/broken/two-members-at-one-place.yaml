# 5:38: "n2" and "n1" would both be at 10.0.0.9
# 5:49: 10.0.0.9 is the host of "n1"
version: 2
scenario: t
members: {n1: {peer: 10.0.0.9:2380}, n2: {peer: 10.0.0.9:2380}}
until: 1s
