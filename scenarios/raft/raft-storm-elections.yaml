version: 2
scenario: raft-storm-elections
about: |
  Elections in quick succession, by partitions and lost messages alone. No process starts again, so a run is cheap.
weight: 2
vary:
  kind:
    three: {members: 3, pre-vote: false}
    five: {members: 5, pre-vote: true}
members: "${members}"
machines: {latency: 8ms, sync: 8ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, pre-vote: "${pre-vote}"}
load: {clients: 3, mix: {put: 1, get: 1}, keys: 1, rate: 20/s open, timeout: 300ms}
nemesis:
  partition: {mean-every: 250ms, for: 150ms..500ms, aim: [election, write, commit, read]}
  link: {mean-every: 300ms, for: 50ms..400ms, messages: all, reset: true, aim: [campaign, election]}
  membership: {mean-every: 80ms, kinds: transfer}
  subsets: true
  calm: 500ms
avoid: known-bugs
until: 4s
checkpoint: {at: 0s, seeds: 16}
