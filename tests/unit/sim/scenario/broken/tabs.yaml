# 5:1: not YAML: this character is not allowed here; indent with spaces, not with tabs (while scanning for the next token)
version: 2
scenario: t
members:
	- n1
until: 1s
