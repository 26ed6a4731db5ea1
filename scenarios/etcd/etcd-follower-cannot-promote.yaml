version: 2
scenario: etcd-follower-cannot-promote
on: sim:etcd
about: |
  With authentication, root asks a follower to promote a learner. The follower forwards the request without the token,
  and retries until the call times out.
members: [n1, n2]
learners: [n3]
leader: n1
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, ctl: user add root:secret}
  - {ctl: auth enable}
  - {after: 500ms, ctl: "member promote ${n3.id} --user root:secret --command-timeout 2s", via: n2}
