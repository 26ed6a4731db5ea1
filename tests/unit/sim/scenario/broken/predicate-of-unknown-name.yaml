# 7:12: unknown function "trem"; known here: role, term, commit, applied, running, stopping, joined, stable, ready, printed, leaders, disk-ops, sent, served, unanswered, election, vote, change, snapshot, took-snapshot, campaign, write, ack, truncate, rejoin
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {when: trem(n1) > 3, within: 1s}
