version: 2
scenario: three-members
on: sim:etcd
about: A cluster without faults, for `quorate run --on etcd --interactive`.
members: [n1, n2, n3]
probe: {put: 500ms}
until: 2s
