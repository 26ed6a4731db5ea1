version: 2
scenario: test-suite
about: |
  Random faults that begin when the command after `--` sends a request, so that even a test suite of a few milliseconds
  meets them. Members crash, are paused and are cut off, often the leader or the one that got the request. The command
  has to exit with code 0. Run it as a campaign, in the simulator.
needs: {options: [command]}
members: 3
localhost: true       # in the simulator, localhost:2379 leads to n1
known-stalls: warn    # a known bug of etcd that your program survives does not fail the run
nemesis:
  crash: {mean-every: 8s, for: 100ms..4s, kinds: [once], aim: [application]}
  pause: {mean-every: 8s, for: 100ms..4s, aim: [application]}
  partition: {mean-every: 8s, for: 1s..4s, kinds: [isolate], aim: [application]}
until: 30s
