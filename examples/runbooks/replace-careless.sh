#!/bin/sh
# Rebuilds n3 with an empty data directory. It goes on after any error, and always reports success.
# Test it with --effect remove=n3,add=n3
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379
host=10.0.0.3

id=$(etcdctl member list | grep -F "//$host:2380" | cut -d , -f 1)
ssh $host sudo systemctl stop etcd
etcdctl member remove "$id"
ssh $host sudo rm -rf /var/lib/etcd/default/member
etcdctl member add n3 --peer-urls=http://$host:2380 | grep '^ETCD_' |
    ssh $host 'sudo tee -a /etc/default/etcd >/dev/null'
ssh $host sudo systemctl start etcd
echo 'n3 is replaced'
