#!/bin/bash
# Shows that waiting candidates of npm's etcd3 crash after a compaction, or with a `quiet` leader hang. With `control`,
# etcd does not compact. Usage: NODE_PATH=DIR/node_modules election-crashes.sh ETCD [control|quiet], after
# `npm install etcd3@1.1.2` in DIR. It also needs etcdctl and iproute2.
here=$(dirname "$(realpath "$0")")
modes='control|quiet'
# shellcheck source=reports/clients/outage.sh
. "$here/outage.sh"

has_candidates() { [ "$(ctl get --prefix election/job/ --keys-only | grep -c .)" = "$1" ]; }

declare -A pids
for name in a b c; do
    node "$here/election-crashes.js" $name "$2" >$name.log 2>&1 &
    pids[$name]=$!
    await 60 has_candidates ${#pids[@]} && await 60 grep -q 'the leader is' $name.log || exit 2
done
sleep 3 # for their watches
echo "1. The candidate a leads, and b and c wait."

[ "$2" = control ] || compact
sleep 5 # for a proclamation
serve_on 2379
echo "2. etcd has restarted."

sleep 30
for name in b c; do
    if kill -0 "${pids[$name]}" 2>/dev/null; then
        echo "3. $name still runs, and got $(grep -c 'failed:' $name.log) errors."
    else
        wait "${pids[$name]}"
        echo "3. $name has exited with code $?: $(grep -o -m 1 'ClientRuntimeError: .*Response' $name.log)"
    fi
done

{ kill -9 "${pids[a]}" && wait "${pids[a]}"; } 2>/dev/null
if await 90 grep -q '^leading' b.log c.log; then
    echo "4. a is killed, and another candidate takes over."
else
    echo "4. a is killed, and nobody takes over within three TTLs."
fi
