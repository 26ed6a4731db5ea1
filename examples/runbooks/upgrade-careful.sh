#!/bin/sh
# upgrade-careful.sh NEW_ETCD: upgrades one member after the other, each only while all others are
# healthy. It skips the members that serve with the new version, so it can be run again.
# Test it with --effect version=NEW_VERSION
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379
# shellcheck source=examples/runbooks/careful.sh
. "$(dirname "$0")/careful.sh"

binary=$1
new=$("$binary" --version | sed -n 's/^etcd Version: //p')

minor() {
    echo "$1" | cut -d . -f 2
}

upgrade() {
    old=$(ETCDCTL_ENDPOINTS=http://$1:2379 etcdctl endpoint status | awk -F ', ' '{print $3}')
    [ "$old" != "$new" ] || return 0
    [ -n "$old" ] || old=$(ssh "$1" etcd --version | sed -n 's/^etcd Version: //p')
    [ -n "$old" ] || return
    case $(($(minor "$new") - $(minor "$old"))) in
    0 | 1) ;;
    *) echo "etcd $new cannot follow $old; upgrade by one minor version at a time" >&2 && exit 1 ;;
    esac
    # A rename never leaves half a binary, and the old process keeps running.
    scp "$binary" "$1:/tmp/etcd" &&
        ssh "$1" 'sudo install /tmp/etcd /usr/bin/etcd.new && sudo mv /usr/bin/etcd.new /usr/bin/etcd' &&
        others_are_healthy "$1" && ssh "$1" sudo systemctl restart etcd
}

for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
    retry upgrade $host
done
