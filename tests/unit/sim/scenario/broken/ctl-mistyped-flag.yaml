# 7:19: quoratectl refuses this line: unknown flag: --prefx; see `quoratectl --help`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: get a --prefx, expect: ok}
