#!/bin/sh
# Restarts one member after the other, each only while all others are healthy.
# Test it with --effect none
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379
# shellcheck source=examples/runbooks/careful.sh
. "$(dirname "$0")/careful.sh"

restart() {
    others_are_healthy "$1" && ssh "$1" sudo systemctl restart etcd
}

for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
    retry restart $host
done
