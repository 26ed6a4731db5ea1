version: 2
scenario: controlled
about: |
  Three members without faults, for tests that ask for their own. The command after `--` posts steps such as
  `crash: leader` to QUORATE_CONTROL, and has to exit with code 0. The timeline ends when it does.
needs: {options: [command]}
members: [n1, n2, n3]
control: true
localhost: true       # in the simulator, localhost:2379 leads to n1
known-stalls: warn    # a known bug of etcd that your program survives does not fail the run
until: 1h
