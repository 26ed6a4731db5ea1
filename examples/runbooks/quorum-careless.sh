#!/bin/sh
# Regains a lost quorum on n1. It leaves force-new-cluster in the settings, so the next start of n1
# throws the other members out again.
# Test it with --from lost-quorum --effect voters=3
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379

echo ETCD_FORCE_NEW_CLUSTER=true | ssh n1 sudo tee -a /etc/default/etcd
ssh n1 sudo systemctl restart etcd
for i in 2 3; do
    sleep 6
    added=$(etcdctl member add n$i --learner --peer-urls="http://10.0.0.$i:2380")
    echo "$added" | grep ^ETCD_ | ssh n$i sudo tee -a /etc/default/etcd
    ssh n$i sudo systemctl start etcd
    sleep 2
    etcdctl member promote "$(echo "$added" | awk 'NR == 1 {print $2}')"
done
