#!/bin/sh
# A leader with standbys, of which only the leader reads and watches /jobs/: controller.sh [FLAW]
#
#   stubborn   leads until etcd says that its lease is gone
#   heir       is stubborn, but only after it has been a standby
#   retiring   never campaigns again after a term
#   blind      watches only if it was the first leader
#   hasty      watches from "now" after its read
#   lingering  keeps watching as a standby
#
# Instance 1 wins first, unless APP_FIRST names another.
flaw=${1:-}
ctl() { quoratectl --dial-timeout=1s --command-timeout=1s "$@" 2>&1; }

campaign() {
    lease=$(ctl lease grant 9 | sed -n 's/^lease \([0-9a-f]*\) granted.*/\1/p')
    [ -n "$lease" ] && printf 'create("/leader") = "0"\n\nput /leader me --lease=%s\n\n\n' "$lease" | ctl txn | grep -q SUCCESS
}

follow() {
    [ "$flaw" = blind ] && [ "$QUORATE_INSTANCE" != 1 ] && exec sleep 99999
    revision=$(ctl get --prefix /jobs/ -w fields | sed -n 's/^"Revision" : //p')
    [ "$flaw" = hasty ] && revision=-1
    [ -n "$revision" ] && exec quoratectl watch --prefix /jobs/ --rev $((revision + 1))
}

renew() {
    case $(timeout 2 quoratectl lease keep-alive --once "$lease" 2>&1) in
        *keepalived*) true ;;
        *"not found"*) false ;;
        *) [ "$flaw" = stubborn ] ;;
    esac
}

[ "$QUORATE_INSTANCE" = "${APP_FIRST:-}" ] || sleep "$QUORATE_INSTANCE"
while :; do
    if campaign; then
        echo leading
        follow >/dev/null 2>&1 &
        while sleep 3 && kill -0 $! 2>/dev/null && renew; do :; done
        kill -9 $! 2>/dev/null
        echo following
        [ "$flaw" = retiring ] && exec sleep 99999
        if [ "$flaw" = lingering ]; then
            while sleep 1; do quoratectl watch --prefix /jobs/; done >/dev/null 2>&1 &
        fi
    elif [ "$flaw" = heir ]; then
        flaw=stubborn
    fi
    sleep 5
done
