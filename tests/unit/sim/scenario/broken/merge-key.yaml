# 6:25: YAML merge keys are not supported; write the keys out
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
flags: {pre-vote: true, <<: {}}
