#!/bin/sh
# Restores all members from one file: restore-careful.sh [BACKUP [TOKEN]]
# Each restored directory has a file with the name of the token, so a second run does only what is
# missing. To restore the same backup once more, pass a new token.
# Test it with --from lost-data --effect revision=any
# shellcheck disable=SC2029 # the variables are meant to expand here
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379
# shellcheck source=examples/runbooks/careful.sh
. "$(dirname "$0")/careful.sh"

backup=${1:-/var/backups/etcd.db}
checksum=$(cksum <"$backup")
token=${2:-restored-${checksum%% *}}
cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
data=/var/lib/etcd/default
tool=$(basename "$(command -v etcdutl || echo etcdctl)")

# unless_restored NUMBER COMMANDS: runs them on that member, unless it has the restored directory.
unless_restored() {
    ssh "n$1" "sudo sh -ec 'if [ ! -e $data/$token ]; then $2; fi'"
}

# Nothing is stopped before each member has restored the file, which also verifies its checksum.
for i in 1 2 3; do
    retry scp "$backup" "n$i:/tmp/$token.db"
    retry unless_restored $i "rm -rf $data.new
        $tool snapshot restore /tmp/$token.db --data-dir $data.new --name n$i --initial-cluster $cluster \
            --initial-cluster-token $token --initial-advertise-peer-urls http://10.0.0.$i:2380
        touch $data.new/$token; chown -R etcd: $data.new"
done

# No restored member starts before all old ones have stopped. Their data is kept.
for i in 1 2 3; do
    retry unless_restored $i "systemctl stop etcd
        if [ -e $data ]; then mv $data $data.before-$token; fi; mv $data.new $data"
done

# A start returns only with a quorum, so none may wait for its member.
start_all() {
    for i in 1 2 3; do
        ssh n$i sudo systemctl start --no-block etcd || return
    done
    etcdctl endpoint health
}
retry start_all
