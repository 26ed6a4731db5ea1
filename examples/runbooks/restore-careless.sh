#!/bin/sh
# Restores all members from a backup. It deletes their data first, and never looks at the result:
# without --data-dir, the restore writes NAME.etcd into the working directory, and etcd starts empty.
# Test it with --from lost-data --effect revision=any
cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
for i in 1 2 3; do
    ssh n$i sudo systemctl stop etcd
    ssh n$i sudo rm -rf /var/lib/etcd/default
    ssh n$i sudo "$(basename "$(command -v etcdutl || echo etcdctl)")" snapshot restore /var/backups/etcd.db \
        --name n$i --initial-cluster $cluster --initial-advertise-peer-urls http://10.0.0.$i:2380
done
for i in 1 2 3; do
    ssh n$i sudo systemctl start --no-block etcd
done
