# shellcheck shell=sh
# The functions of the careful runbooks. Each step looks at the cluster first and does only what is
# missing, so it can be repeated after a lost response or an interruption.

# retry COMMAND...: gives up after about a minute.
retry() {
    for _ in $(seq 20); do
        if "$@"; then return; fi
        sleep 3
    done
    echo "giving up: $*" >&2
    exit 1
}

# look_up HOST: sets `members` to the member list, and `id` and `role` to those of the host.
look_up() {
    members=$(etcdctl member list) || return
    row=$(echo "$members" | grep -F "//$1:2380") || true
    id=${row%%,*}
    case $row in
    '') role=none ;;
    *true) role=learner ;;
    *) role=voter ;;
    esac
}

# others_are_healthy HOST: succeeds if all voters except this host serve requests.
others_are_healthy() {
    look_up "$1" || return
    others=$(echo "$members" | grep -vF "//$1:2380" | awk -F ', ' '$6 == "false" {print $5}')
    ETCDCTL_ENDPOINTS=$(echo "$others" | paste -sd ,) etcdctl endpoint health
}

# add_and_start NAME HOST: takes the settings from the member list, because the response to
# `member add` may have been lost. It appends them, so that the machine keeps its other settings.
add_and_start() {
    look_up "$2" || return
    [ "$role" != voter ] || return 0
    if [ "$role" = none ]; then
        etcdctl member add "$1" --learner --peer-urls="http://$2:2380" && look_up "$2" || return
    fi
    [ "$role" = learner ] || return
    cluster=$(echo "$members" | awk -F ', ' -v name="$1" '{print ($3 != "" ? $3 : name) "=" $4}')
    cat <<END | ssh "$2" 'sudo tee -a /etc/default/etcd >/dev/null' || return
ETCD_NAME=$1
ETCD_INITIAL_CLUSTER=$(echo "$cluster" | paste -sd ,)
ETCD_INITIAL_CLUSTER_STATE=existing
ETCD_LISTEN_PEER_URLS=http://$2:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$2:2380
ETCD_LISTEN_CLIENT_URLS=http://$2:2379,http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=http://$2:2379
END
    ssh "$2" sudo systemctl start etcd
}

# promote HOST: etcd would also promote a learner that has just crashed, so ask the learner first.
promote() {
    others_are_healthy "$1" || return
    [ "$role" = learner ] || return 0
    ETCDCTL_ENDPOINTS=http://$1:2379 etcdctl endpoint status && etcdctl member promote "$id"
}

# join NAME HOST: makes a voter of a host with an empty data directory.
join() {
    retry add_and_start "$1" "$2"
    retry promote "$2"
}
