version: 2
scenario: failover
about: The leader crashes. `./dev bench` compares the figures of the simulator with those of real processes.
members: [n1, n2, n3]
load: {name: app, mix: {put: 1}, rate: 20/s open}
timeline: [{at: 2s, crash: leader}]
until: 9s
