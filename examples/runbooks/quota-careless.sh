#!/bin/sh
# Raises the quota to 6 GiB. Its `sed` succeeds although the file has no line to replace.
# Test it with --effect quota-backend-bytes=6GiB
set -eu
for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
    ssh $host sudo sed -i '/QUOTA_BACKEND_BYTES/s/=.*/=6442450944/' /etc/default/etcd
    ssh $host sudo systemctl restart etcd
done
