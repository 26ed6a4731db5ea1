#!/bin/bash
# Shows that a real etcd grants one lock to two clients if the key of a waiting client is deleted and created again.
# Usage: lock-won-with-newer-key.sh ETCD [revoke|unlock]. It needs curl and iproute2, and uses only its own network.
set -u
[ "${3:-}" = inside ] ||
    exec unshare --map-root-user --net "$BASH" "$0" "$(command -v "$1" | xargs realpath)" "${2:-revoke}" inside
etcd=$1
dir=$(mktemp -d) && cd "$dir" && ip link set lo up || exit 2
trap 'exec 2>/dev/null; kill -9 $(jobs -p); wait; rm -rf "$dir"' EXIT

call() { curl -sf -m 30 "127.0.0.1:2379/v3/$1" -d "$2"; }
text() { printf %s "$1" | base64; }
grant() { call lease/grant "{\"ID\": $1, \"TTL\": 600}" >/dev/null; }
lock() { call lock/lock "{\"name\": \"$(text job)\", \"lease\": $1}" >"$2"; }
unlock() { call lock/unlock "{\"key\": \"$(text "$1")\"}" >/dev/null; }
created() { call kv/range "{\"key\": \"$(text "$1")\"}" | grep -o '"create_revision":"[0-9]*' | tr -dc 0-9; }
exists() { [ -n "$(created "$1")" ]; }
has_won() { grep -qs '"key"' "$1"; }
await() {
    for _ in $(seq 100); do
        "$@" && return
        sleep 0.1
    done
    return 1
}

"$etcd" --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 >log 2>&1 &
await grant 1 && grant 2 && grant 3 && lock 1 first || exit 2
lock 2 second &
await exists job/2 || exit 2
if [ "$2" = revoke ]; then
    call lease/revoke '{"ID": 2}' >/dev/null && grant 2
else
    unlock job/2
fi || exit 2
lock 3 third &
await exists job/3 || exit 2
lock 2 again &
await exists job/2 && unlock job/1 && await has_won third || exit 2

"$etcd" --version | head -n 1
echo "Lease 3 has got the lock. Its key job/3 was created at revision $(created job/3)."
if await has_won second; then
    echo "Lease 2 has got the lock, too. Its key job/2 was created at revision $(created job/2)."
else
    echo "Lease 2 has not got the lock."
fi
