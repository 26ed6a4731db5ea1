#!/bin/bash
# Starts the etcd of a pod. With the argument `leave` it removes the pod's member. It keeps no state of its
# own, so it can be killed anywhere: each attempt asks the cluster what is left to do.
# It needs the variables DOMAIN, POD_IP, REPLICAS and IS_INSTALL.
set -u
data=/var/lib/etcd
self=http://$HOSTNAME.$DOMAIN:2380
peers=$(seq -f "${HOSTNAME%-*}-%g" 0 $((REPLICAS - 1)) | sed "s|.*|&=http://&.$DOMAIN:2380|" | paste -sd,)

# Prints the addresses of the other pods that exist, from the name that lists them.
others() {
    getent ahostsv4 "$DOMAIN" | awk -v own="$POD_IP" '$2 == "STREAM" && $1 != own { print $1 }'
}

# Asks these hosts until one has a quorum; the read proves that its list is current. Sets `members`, and
# from the row of this pod `id`, `clients` and `is_learner`, which are empty if it has none.
ask() {
    local host
    for host; do
        export ETCDCTL_ENDPOINTS=http://$host:2379
        if etcdctl --command-timeout=2s get health &>/dev/null && members=$(etcdctl member list); then
            IFS=, read -r id _ _ _ clients is_learner < <(grep -F " $self," <<<"$members" | tr -d ' ')
            return 0
        fi
    done
    return 1
}

# True if each first pod is reachable, and none knows a member that has served. A pod that does not
# respond may have the cluster, and this one may only have lost its volume.
is_first_start() {
    local peer known
    [ "$IS_INSTALL" = true ] || return
    for peer in ${peers//,/ }; do
        known=$(curl -s -m 2 "${peer#*=}/members")
        case $? in
        0) [[ $known != *clientURLs* ]] || return ;;
        7) ;; # refused: no etcd runs there yet
        *) return 1 ;;
        esac
    done
}

# Prints the members as NAME=URL. One that has not started has no name yet, so each gets that of its host.
list_members() {
    awk -F', ' '{ split($4, url, "[/.]"); printf "%s%s=%s", (NR > 1 ? "," : ""), url[3], $4 }' <<<"$members"
}

promote() {
    # shellcheck disable=SC2046 # one word for each address
    until ask $(others) "$POD_IP" && { [ "$is_learner" != true ] || etcdctl member promote "$id"; }; do
        sleep 2
    done
}

run_etcd() {
    exec etcd --name "$HOSTNAME" --data-dir $data \
        --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$self" \
        --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$HOSTNAME.$DOMAIN:2379" \
        --initial-cluster-state "$1" --initial-cluster "$2" --logger zap --pre-vote
}

if [ "${1-}" = leave ]; then
    # shellcheck disable=SC2046
    until ask $(others) && { [ -z "$id" ] || etcdctl member remove "$id"; }; do
        sleep 1
    done
    exit
fi

while :; do
    # shellcheck disable=SC2046
    if ! ask $(others); then
        if [ -d $data/member/wal ]; then # the others may need this member for their quorum
            promote &
            run_etcd existing "$peers"
        fi
        is_first_start && run_etcd new "$peers"
        echo "waiting for a quorum"
        sleep 2
    elif [ -z "$id" ]; then
        # Old data belongs to a removed member, so it has to be gone before the new one exists. A learner
        # does not count for the quorum, so it does no harm if this pod never starts.
        { rm -rf $data/member && sync && etcdctl member add "$HOSTNAME" --learner --peer-urls "$self"; } || sleep 2
    elif [ -d $data/member/wal ] || [ -z "$clients" ]; then
        [ "$is_learner" = false ] || promote &
        run_etcd existing "$(list_members)"
    else
        # The member has served, and has lost its volume. It must not vote again under its ID.
        etcdctl member remove "$id" || sleep 2
    fi
done
