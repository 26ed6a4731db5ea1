version: 2
scenario: kube-apiserver
about: |
  Does etcd keep its guarantees to kube-apiserver? Clients write, list and watch pods, config maps and events, while
  members crash, lose power, pause and are partitioned. docs/guides/kube-apiserver.md has the command.
on: sim:etcd
members: 3
gc: rare    # saves CPU time
apps:
  kubernetes:
    finally: "^round [0-9]+ is complete"    # a run whose workload gets stuck fails
    sometimes: ["^first error Conflict", "^first error Expired", "^first next page of configmaps"]
    recovery-check: false    # kube-apiserver may take longer than the run to replace the watches of unused resources
checkpoint: {at: 2s, seeds: 8}    # eight seeds share the start of kube-apiserver, during which a failed call is fatal
nemesis:
  crash: {mean-every: 10s, for: 10ms..3s, hits: members}
  power-off: {mean-every: 10s, for: 10ms..3s, hits: members}
  pause: {mean-every: 12s, for: 100ms..3s, hits: members}
  partition: {mean-every: 8s, for: 100ms..4s, hits: members}
  link: {mean-every: 12s, for: 100ms..3s, delay: 1ms..300ms, reset: true}
  commands: {mean-every: 15s, kinds: defragment}
until: 16s
