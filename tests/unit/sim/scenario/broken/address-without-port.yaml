# 4:22: `peer` is an address and a port, for instance 10.0.0.1:2380, not "10.0.0.9"
version: 2
scenario: t
members: {n1: {peer: 10.0.0.9}}
until: 1s
