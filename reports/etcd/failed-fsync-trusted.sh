#!/bin/bash
# Shows on real ext4 that etcd loses the end of its WAL after a failed fsync, a restart and a power failure.
# Usage, as root: failed-fsync-trusted.sh ETCD. It needs curl and e2fsprogs, and uses only its own mounts and network.
set -u
[ "${2:-}" = inside ] || exec unshare --mount --net "$BASH" "$0" "$(command -v "$1" | xargs realpath)" inside
etcd=$1
ip link set lo up
work=$(mktemp -d) && mount -t tmpfs none "$work" && cd "$work" && mkdir disk backing || exit 2
trap '{ kill -9 $pid; wait; } 2>/dev/null' EXIT

start() {
    "$etcd" --data-dir disk/etcd --logger zap >log 2>&1 &
    pid=$!
    timeout 15 sh -c 'until grep -q "ready to serve" log; do sleep 0.1; done' || echo "etcd does not become ready."
}
call() { curl -s -m 5 "127.0.0.1:2379/v3/kv/$1" -d "$2"; }
put() { call put "{\"key\": \"$(printf %s "$1" | base64)\", \"value\": \"$(head -c 10k /dev/urandom | base64 -w0)\"}"; }

# The disk is an image on a small tmpfs. Writes to a hole of that image fail while the tmpfs is full.
mount -t tmpfs -o size=400m none backing && truncate -s 320M backing/image || exit 2
mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 backing/image && fallocate -l 320M backing/image || exit 2
mount -o loop backing/image disk || exit 2
start
put first >/dev/null
sleep 0.5 && sync -f disk

echo "1. The next blocks of the WAL cannot be written, so an fsync fails and etcd exits."
block=$(filefrag -b4096 -v disk/etcd/member/wal/*.wal | awk -F'[ :.]+' '/unwritten/ { print $5; exit }')
fallocate --punch-hole --offset $((block * 4096)) --length 32768 backing/image
cat /dev/zero >backing/filler 2>/dev/null
put failed >/dev/null
wait $pid
grep -o '"msg":"failed to save[^}]*"error":"[^"]*"' log
rm backing/filler

echo "2. The disk works again. etcd restarts, and acknowledges ten puts."
start
for i in $(seq 10); do put "key$i" | grep -o '"revision":"[0-9]*"'; done | tail -n 1
sleep 0.3

echo "3. The power fails: only what has reached the image remains."
kill -STOP $pid && cp --sparse=always backing/image copy
{ kill -9 $pid && wait $pid; } 2>/dev/null
umount disk && mount -o loop copy disk || exit 2
start
grep -o '"commit-index":[0-9]*' log
put last >/dev/null || echo "A put gets no response."
