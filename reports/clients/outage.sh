# shellcheck shell=bash
# What the scripts of this directory and of ../services share: one etcd on the loopback interface of a network namespace
# of their own, and an outage in which only the script can reach it. A script sources this file with its own arguments,
# ETCD [MODE].
set -u
if [ "${3:-}" != inside ]; then
    if ! etcd=$(command -v "${1:-}") || ! [[ ${2:-} =~ ^(${modes:=control})?$ ]]; then
        echo "usage: $0 ETCD [${modes:-control}]" >&2
        exit 2
    fi
    exec unshare --map-root-user --net "$BASH" "$(realpath "$0")" "$(realpath "$etcd")" "${2:-}" inside
fi
etcd=$1
dir=$(mktemp -d) && cd "$dir" && ip link set lo up || exit 2
trap 'exec 2>/dev/null; kill -9 $(jobs -p); wait; rm -rf "$dir"' EXIT

# await SECONDS COMMAND...: repeats the command until it succeeds.
await() {
    local end=$((SECONDS + $1))
    until "${@:2}"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.2
    done
}

ctl() { etcdctl --endpoints "127.0.0.1:$port" "$@"; }
serves() { ctl get a >/dev/null 2>&1; }

# serve_on PORT: starts or restarts etcd. Clients know only the port 2379, so another one cuts them off.
serve_on() {
    [ -z "${server:-}" ] || { kill -9 "$server" && wait "$server"; } 2>/dev/null
    port=$1
    "$etcd" --listen-client-urls "http://127.0.0.1:$port" --advertise-client-urls "http://127.0.0.1:$port" >>log 2>&1 &
    server=$!
    await 60 serves || exit 2
}

# Writes an unrelated key twice, and compacts the history before that.
compact() {
    ctl put other 1 >/dev/null &&
        ctl compaction --physical "$(ctl put other 2 -w fields | sed -n 's/^"Revision" : //p')" >/dev/null || exit 2
}

"$etcd" --version | head -n 1
serve_on 2379
