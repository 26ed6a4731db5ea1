#!/bin/sh
# Regains a lost quorum on n1, and adds n2 and n3 again. Forcing a new cluster gives up all that
# only the other members had, so it is done only while they have no data.
# Test it with --from lost-quorum --effect voters=3
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379
drop_in=/run/systemd/system/etcd.service.d/force.conf
# shellcheck source=examples/runbooks/careful.sh
. "$(dirname "$0")/careful.sh"

has_no_data() {
    ssh "$1" sudo test ! -e /var/lib/etcd/default/member
}

force_new_cluster() {
    if etcdctl endpoint health; then return; fi
    has_no_data n2 && has_no_data n3 || return
    ssh n1 sudo mkdir -p "${drop_in%/*}" || return
    printf '[Service]\nEnvironment=ETCD_FORCE_NEW_CLUSTER=true\n' | ssh n1 sudo tee $drop_in || return
    ssh n1 'sudo systemctl daemon-reload && sudo systemctl restart etcd'
}

retry force_new_cluster
retry ssh n1 "sudo rm -f $drop_in && sudo systemctl daemon-reload"
join n2 10.0.0.2
join n3 10.0.0.3
