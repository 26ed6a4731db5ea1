# 5:6: not YAML: did not find expected ',' or ']' (while parsing a flow sequence)
version: 2
scenario: t
members: [n1, n2
until: 1s
