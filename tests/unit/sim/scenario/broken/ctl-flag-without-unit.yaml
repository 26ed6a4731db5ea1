# 7:19: quoratectl refuses this line: invalid argument "5" for "--command-timeout" flag: time: missing unit in duration "5"; see `quoratectl --help`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: put a 1 --command-timeout 5}
