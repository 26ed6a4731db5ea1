#!/bin/sh
# A worker that registers under /workers/, and again whenever its lease has expired.
# It has a bug that random faults rarely meet: if the put fails, it renews a lease without a key.
while :; do
    lease=$(etcdctl lease grant 10 | cut -d ' ' -f 2)
    etcdctl put "/workers/$QUORATE_INSTANCE" up --lease="$lease"
    etcdctl lease keep-alive "$lease" >/dev/null
    sleep 1
done
