version: 2
scenario: voter-lacks-corrupt-entries
about: |
  While the leader is off, a follower finds a corrupt entry and cuts its log. It does not vote until it has the entry
  again, so the oracle must not demand an election from the two members that run.
members: 3
machines: {latency: 150us, sync: 10ms}
leader: n3
timeline:
  - {at: 0s, power-off: leader, for: 12s}
  - {disk: {member: n1, rot: {file: .wal, offset: 566}}, for: 10ms}
  - {crash: n1, for: 1ms}
until: 15s
