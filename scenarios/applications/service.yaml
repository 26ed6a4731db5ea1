version: 2
scenario: service
about: |
  Random faults that break long-running clients of etcd: long outages, silent and isolated members, connections
  that a firewall has forgotten, compaction, a learner among the endpoints, a replaced member, and a restore from a
  backup. Each seed has a few of them, and half of the seeds first kill and restart the program of
  `--app service=COMMAND`. It must not exit by itself, and must be served and hold a watch again if the faults have
  cut it off. With `--holds`, a final outage also lets its leases expire and a compaction pass its watches, and it
  must get them back.
members: [n1, n2, n3]
flags: {heartbeat-interval: 200}    # fewer heartbeats make the runs cheaper
localhost: true       # in the simulator, localhost:2379 leads to n1
known-stalls: warn    # a known bug of etcd that your program survives does not fail the run

# Add your own checks. The patterns are regular expressions for the lines that the program prints.
apps:
  service:
    instances: 1
    # holds: {leased: /workers/, watch: [/events/, /jobs/], mirror: /config/}    # or --holds KIND=PREFIX
    final-outage: true                  # takes away what `holds` declares, in every run
    # never: ["^STALE", "Traceback"]    # such a line fails the run
    # finally: "^in sync"               # each instance has to print this after the faults
    # recovery-check: false             # if it may stop calling, or give up its watches, after a fault
    # leads: "^leading"                 # with several instances, of which only one may lead
    # yields: "^following"
    # restart: 1s                       # if it may exit with an error and be started again
    # restartable: false                # if it must not be killed; or --restartable false

# Another client writes unrelated keys, so that compaction passes a watcher that has fallen behind.
load:
  name: other
  mix: {put: 1}
  rate: 2/s open
  timeout: 1s
  # user: "root:secret"    # if the timeline enables authentication
outcome: applications    # the outcome rates the calls of the program, not those of this client

# Faults begin in the first 70 s, and end by 100 s. The longest outlast the 60 s of a session of etcd's Go client.
nemesis:
  restart: {mean-every: 5s, for: 100ms..2s, hits: service}    # before the others, whose damage it could hide
  crash: {mean-every: 55s, for: 1s..30s, kinds: once, hits: members}
  power-off: {mean-every: 60s, for: 5s..30s, hits: members}
  pause: {mean-every: 50s, for: 2s..30s}
  partition: {mean-every: 30s, for: 3s..70s, kinds: isolate}
  link: {mean-every: 40s, for: 2s..60s, delay: 1ms..4s, reset: true, connections: existing, hits: service}
  commands: {mean-every: 4s, kinds: compact}
  membership: {mean-every: 45s, kinds: rebuild}
  recovery: {mean-every: 100s, kinds: restore-all}    # loses the last writes; remove it if you never restore
  calm: 50s
timeline:
  # For a program that logs in, with `user` in `load`. Add its own user and role here, if it is not root.
  # - {at: 0s, ctl: "user add root:secret"}
  # - {ctl: user grant-role root root}
  # - {ctl: auth enable}
  - {at: 100s, heal: }
until: 120s

expect:
  - {during: 100s .. end, longest-unserved: "<= 15s"}
  # - {at: end, open-connections: "<= 10"}    # finds a client that is created for each retry
  # - {during: 100s .. end, watch-lag: "<= 15s"}    # needs `holds`, and a step that writes under its prefix
  # - {at: end, most-leaders: "<= 1"}    # also requires a takeover by another instance
