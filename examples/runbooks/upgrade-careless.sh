#!/bin/sh
# upgrade-careless.sh NEW_ETCD: replaces the binary on one member after the other. It never asks
# whether the last one has come back, or whether the new version may follow the old one.
# Test it with --effect version=NEW_VERSION
for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
    scp "$1" $host:/tmp/etcd
    ssh $host sudo systemctl stop etcd
    ssh $host sudo cp /tmp/etcd /usr/bin/etcd
    ssh $host sudo systemctl start etcd
    sleep 5
done
