# 6:9: `data-dir` cannot be set: use `data` of `start`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
flags: {data-dir: /tmp}
