#!/bin/sh
# Grows a cluster from n1 to three members. Each joins as a learner, and is promoted once it runs.
# Test it with --members 1 --effect add=n2,n3
set -eu
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379
# shellcheck source=examples/runbooks/careful.sh
. "$(dirname "$0")/careful.sh"

join n2 10.0.0.2
join n3 10.0.0.3
