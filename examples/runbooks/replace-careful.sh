#!/bin/sh
# Rebuilds n3 with an empty data directory. Its data is deleted only once it is no member any more.
# Test it with --effect remove=n3,add=n3
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379
host=10.0.0.3
# shellcheck source=examples/runbooks/careful.sh
. "$(dirname "$0")/careful.sh"

# A learner is the new member, which an interrupted run has added.
remove_voter() {
    others_are_healthy $host || return
    [ "$role" = voter ] || return 0
    etcdctl member remove "$id" && role=none
}

retry remove_voter
if [ "$role" = none ]; then
    retry ssh $host 'sudo systemctl stop etcd && sudo rm -rf /var/lib/etcd/default/member'
fi
join n3 $host
