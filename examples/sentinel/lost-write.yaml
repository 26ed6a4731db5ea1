version: 2
scenario: lost-write
about: |
  Redis replicates asynchronously. A master that is cut off together with a client acknowledges
  writes while the Sentinels promote a replica, and drops them when it returns. Run a campaign with
  --app redis=./node.sh --app writer='python3 writer.py'.
members: []
apps:
  redis: {instances: 3, ready: "[+]monitor", sometimes: "[+]switch-master"}
  writer: {history: true, finally: "^stored"}
nemesis:
  partition: {mean-every: 6s, for: 3s..6s, kinds: majority}
until: 20s
