version: 2
scenario: clientv3
about: |
  Does etcd's Go client keep its guarantees to its caller? Three instances of check-clientv3 use one of its recipes,
  while connections break, sessions expire and the history is compacted. docs/guides/clientv3.md has the commands.
members: 3
known-stalls: warn    # this tests the library, not etcd
apps:
  library:
    instances: 3
    never:    # a pattern for each check, so that their failures are listed and accepted separately
      - "^VIOLATION lock-key"
      - "^VIOLATION lock-order"
      - "^VIOLATION lock-fencing"
      - "^VIOLATION watch-gap"
      - "^VIOLATION watch-repeat"
      - "^VIOLATION watch-atomic"
      - "^VIOLATION watch-progress"
    finally: "^progress"
# The checks do not allow for clock faults, or for a restore that loses writes.
nemesis:
  crash: {mean-every: 10s, for: 100ms..3s, kinds: once, hits: members}
  pause: {mean-every: 10s, for: 100ms..6s}
  partition: {mean-every: 8s, for: 100ms..6s, kinds: [isolate, one-way]}
  link: {mean-every: 6s, for: 100ms..3s, delay: 1ms..500ms, reset: true, hits: library}
  commands: {mean-every: 8s, kinds: compact}
until: 30s
