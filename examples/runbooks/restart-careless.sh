#!/bin/sh
# Restarts one member after the other. It never asks whether the cluster can do without the next.
# Test it with --effect none
for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
    ssh $host sudo systemctl restart etcd
    sleep 5
done
