version: 2
scenario: tiny
about: A run that costs so little that a suite of them shows the cost of the suite itself.
members: [n1]
probe: {put: 200ms}
until: 1s
