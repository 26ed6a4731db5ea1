#!/bin/bash
# Shows that etcd's gRPC resolver keeps a deleted address after a compaction. With `control`, etcd does not compact.
# Usage: resolver-stops-watching.sh ETCD [control]. It needs golang-etcd-server-dev, golang-go, etcdctl and iproute2.
here=$(dirname "$(realpath "$0")")
# shellcheck source=reports/clients/outage.sh
. "$here/outage.sh"

register() { ctl put "svc/$1" "{\"Addr\": \"127.0.0.1:$1\"}" >/dev/null; }
calls() { tail -n 1 client.log | grep -q "served by 127.0.0.1:$1"; }

GO111MODULE=off GOPATH=/usr/share/gocode go build -o client "$here/resolver-stops-watching.go" && register 7001 || exit 2
./client >client.log 2>&1 &
await 60 calls 7001 || exit 2
echo "1. The client calls the registered server, on port 7001."

serve_on 2479
register 7002 && ctl del svc/7001 >/dev/null || exit 2
[ "$2" = control ] || compact
serve_on 2379
echo "2. While the client was cut off from etcd, the server on port 7002 has replaced it."

if await 60 calls 7002; then
    echo "3. The client calls port 7002."
else
    echo "3. A minute later, the client is still $(tail -n 1 client.log). It has logged:"
    grep -o '"msg":"watch.*' client.log
fi
