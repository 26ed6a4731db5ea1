# 2:1: `members` is missing: a list of names, or a map
version: 2
scenario: t
until: 1s
