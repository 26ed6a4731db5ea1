# The correct examples as a regression suite. Run it here with `quorate test`.
on: sim:etcd
tests:
  leader: {scenarios: [leader/one-leader.yaml], app: {worker: python3 leader/corrected.py}}
  cache: {scenarios: [cache/cut-off.yaml], app: {cache: python3 cache/corrected.py}}
  lock: {scenarios: [lock], app: {job: lock/holder.sh}}
  counter: {scenarios: [controlled], command: [pytest, -q, control/test_counter.py, -k, not naive]}
  chart: {scenarios: [chart-basics], render: charts/render careful}
  # Without `faults`, a runbook gets all of them, which takes minutes.
  restart: {runbook: runbooks/restart-careful.sh, effect: none, faults: none}
  grow:
    runbook: runbooks/grow-careful.sh
    effect: {add: [n2, n3]}
    members: 1
    faults: fail-start
    known: member-change-not-stored
  replace:
    runbook: runbooks/replace-careful.sh
    effect: {remove: n3, add: n3}
    faults: fail-start
    known: member-change-not-stored
