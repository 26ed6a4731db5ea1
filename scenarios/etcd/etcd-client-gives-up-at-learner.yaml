version: 2
scenario: etcd-client-gives-up-at-learner
on: sim:etcd
about: |
  etcdctl has a voter and a learner as endpoints. If the learner gets a write, the command fails, although the learner
  has not looked at the write and the voter would accept it.
members: [n1]
learners: [n2]
apps:
  writer: {tool: etcdctl, instances: 2, commands: put}
until: 3s
