version: 2
scenario: hashicorp-unstored-change
on: sim:store
about: |
  The leader of hashicorp/raft fails to store a membership change, and uses the new configuration all the same.
members: [n1, n2, n3]
timeline:
  - {at: 1s, disk: {member: leader, fail: {op: write, count: 1}}, for: 1s}
  - {ctl: "member add n4 --peer-urls=http://10.0.0.4:2380", expect: {error: input/output error}}
until: 6s
