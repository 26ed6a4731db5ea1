#!/bin/bash
# Shows that a member of a group of tooz stays out of it once its lease has expired. With `control`, the outage is
# shorter than the lease. Usage: tooz-never-rejoins.sh ETCD [control]. It needs python3-tooz, python3-etcd3, etcdctl and
# iproute2.
here=$(dirname "$(realpath "$0")")
# shellcheck source=reports/clients/outage.sh
. "$here/outage.sh"

members() { ctl get --prefix tooz/groups/workers/w --keys-only; }
is_member() { keys=$(members) && [ -n "$keys" ]; }
has_left() { keys=$(members) && [ -z "$keys" ]; }
heart() { grep '^heart' worker.log | tail -n 1; }

/usr/bin/python3 -W ignore "$here/tooz-never-rejoins.py" >worker.log 2>&1 &
await 60 is_member || exit 2
echo "1. The worker has joined its group."

serve_on 2479
[ "$2" = control ] || await 60 has_left || exit 2
serve_on 2379
echo "2. It was cut off from etcd; $(heart)"

sleep 60
if is_member; then
    echo "3. A minute later it is in its group; $(heart)"
else
    echo "3. A minute later it is not in its group; $(heart)"
fi
