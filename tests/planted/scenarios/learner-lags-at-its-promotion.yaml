version: 2
scenario: learner-lags-at-its-promotion
about: A learner is cut off while the log grows to several times its length. The leader has to refuse its promotion.
members: [n1, n2, n3]
learners: [n4]
leader: n1
timeline:
  - {at: 0s, partition: {isolate: n4}}
  - {calls: {Put: {key: a}, times: 40}, via: n1}
  - {after: 100ms, ctl: "member promote ${n4.id}", via: n1, optional: true}
until: 2s
