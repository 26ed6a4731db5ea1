#!/bin/bash
# Shows that Nextcloud's signaling server finds no new proxies after an outage with a compaction. With `control`, etcd
# does not compact. With `leaderless`, etcd stays reachable and does not compact, but has no leader for 10 s.
# Usage: signaling-stops-watching.sh ETCD [control|leaderless]. It needs nextcloud-spreed-signaling-server in the PATH,
# openssl, python3, etcdctl and iproute2. It exits with 1 if the bug has shown, with 0 if the server works, and with 2
# if it could not test that.
here=$(dirname "$(realpath "$0")")
modes='control|leaderless'
# shellcheck source=reports/clients/outage.sh
. "$here/../clients/outage.sh"

# One web server stands in for all proxies, and logs the path of each attempt to connect.
register() { ctl put "/proxies/$1" "{\"address\": \"http://127.0.0.1:7000/$1/\"}" >/dev/null || exit 2; }
# shellcheck disable=SC2317 # await calls it
connects_to() { grep -qs "GET /$1/" proxies.log; }

start_signaling() {
    nextcloud-spreed-signaling-server -config "$here/signaling-stops-watching.conf" >signaling.log 2>&1 &
    signaling=$!
}

# A cluster of one member has no quorum from the addition of a second member until that one starts.
lose_leader() {
    local peer=http://127.0.0.1:2480 client=http://127.0.0.1:2479
    ctl member add second --peer-urls $peer >added || exit 2
    sleep 10
    # shellcheck disable=SC2046 # each line is one variable
    env $(grep ^ETCD_ added | tr -d '"') "$etcd" --listen-peer-urls $peer --listen-client-urls $client \
        --advertise-client-urls $client >>log 2>&1 &
    await 60 serves || exit 2
}

nextcloud-spreed-signaling-server -version && openssl genrsa -out token.pem 2048 2>/dev/null || exit 2
python3 -m http.server --bind 127.0.0.1 7000 >proxies.log 2>&1 &

start_signaling
await 60 grep -qs 'Watch created' signaling.log || exit 2
register first
await 60 connects_to first || exit 2
echo "1. A proxy was registered, and the server connects to it."

if [ "$2" = leaderless ]; then
    lose_leader
    echo "2. etcd had no leader, and serves again."
else
    serve_on 2479
    [ "$2" = control ] || compact
    serve_on 2379
    echo "2. The server was cut off from etcd, and can reach it again."
fi

register second
if await 60 connects_to second; then
    echo "3. A second proxy was registered, and the server connects to it."
    exit 0
fi
kill -0 "$signaling" || exit 2
echo "3. A second proxy was registered. A minute later, the server has not tried to connect to it."
grep -o 'Error processing watch.*' signaling.log | tail -n 1

{ kill -9 "$signaling" && wait "$signaling"; } 2>/dev/null
start_signaling
await 60 connects_to second || exit 2
echo "4. After a restart, it does."
exit 1
