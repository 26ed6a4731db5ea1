# 6:34: not YAML: did not find expected ',' or '}' (while parsing a flow mapping); inside {...}, a value with `${...}` or `: ` needs quotes
version: 2
scenario: t
members: [n1]
timeline:
  - {at: 1s, ctl: member remove ${n1.id}}
until: 5s
