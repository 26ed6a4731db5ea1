version: 2
scenario: raft-storm-membership
about: |
  Membership changes in quick succession and two at once, while leaders change and members miss them.
weight: 2
members: 3
learners: [n4]
machines: {latency: 8ms, sync: 8ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false, max-learners: 2}
optional-flags: [snapshot-catchup-entries, max-learners]
load: {clients: 3, mix: {put: 1, get: 1}, keys: 2, rate: 20/s open, timeout: 200ms}
nemesis:
  membership: {mean-every: 300ms, aim: [election, change],
               kinds: [add, add-again, add-learner, never-start, promote, promote-race, remove, remove-leader,
                       remove-unheard, remove-cut-leader, replace, transfer]}
  partition: {mean-every: 500ms, for: 150ms..700ms, aim: [command, change, promote, election]}
  link: {mean-every: 500ms, for: 50ms..500ms, messages: [append, append-response, heartbeat, snapshot], reset: true,
         aim: [command, campaign, election]}
  crash: {mean-every: 2s, for: 5ms..500ms, kinds: once, file-ops: 30%, aim: [change, promote, snapshot, rejoin]}
  power-off: {mean-every: 2s, for: 5ms..500ms, file-ops: 30%, aim: [change, promote, snapshot, rejoin]}
  subsets: true
  calm: 1500ms
avoid: known-bugs
until: 5s
checkpoint: {at: 0s, seeds: 16}
