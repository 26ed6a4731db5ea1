#!/bin/sh
# A worker that registers under /workers/ and follows the keys under /config/.
# With the argument `forgetful` it has a common bug: it does not register again after its lease has expired.

# Each lease has its own key, so a put that arrives late cannot move the key back to an older lease.
register() {
    lease=$(etcdctl lease grant 10 | cut -d ' ' -f 2)
    etcdctl put "/workers/$QUORATE_INSTANCE-$lease" up --lease="$lease"
}

follow() {
    revision=$(etcdctl get --prefix /config/ -w fields | sed -n 's/^"Revision" : //p')
    [ -n "$revision" ] && etcdctl watch --prefix /config/ --rev $((revision + 1))
}

while :; do
    follow
    sleep 1
done &

while :; do
    until register; do sleep 1; done
    etcdctl lease keep-alive "$lease" >/dev/null
    [ "${1:-}" = forgetful ] && wait
done
