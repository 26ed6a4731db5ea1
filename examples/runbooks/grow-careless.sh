#!/bin/sh
# Grows a cluster from n1 to three members. It works if nothing goes wrong, but n2 counts for the
# quorum from the moment it is added, and the cluster is down until n2 has started.
# Test it with --members 1 --effect add=n2,n3
set -e
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379

for i in 2 3; do
    host=10.0.0.$i
    added=$(etcdctl member add "n$i" --peer-urls="http://$host:2380")
    cat <<END | ssh "$host" 'sudo tee /etc/default/etcd >/dev/null'
$(echo "$added" | grep '^ETCD_')
ETCD_LISTEN_PEER_URLS=http://$host:2380
ETCD_LISTEN_CLIENT_URLS=http://$host:2379
ETCD_ADVERTISE_CLIENT_URLS=http://$host:2379
END
    ssh "$host" sudo systemctl start etcd
    sleep 10
done
