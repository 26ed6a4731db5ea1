/* The project's own server: built into the simulator, or as a binary. */
#include "etcd_api/checks.h"
#include "systems/systems.h"

const struct system quorated_system = {
    .name = "quorated",
    .ctl = "quoratectl",

    .has_revisions = true,
    .has_grpc_clients = true,
    .takes_flags = true,
    .has_known_layout = true,
    .has_feature_levels = true,
    .imitates_etcd = true,
    .needs_old_links = true,
    .has_known_timeouts = true,
    .hands_over_when_slow = true,

    .find_epoch_starts = check_find_epoch_starts,
};
