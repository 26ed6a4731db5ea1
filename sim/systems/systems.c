#include "systems/systems.h"

const struct system *system_of(const struct target *target)
{
    if (target != NULL && target->driver != NULL) {
        return &store_system;
    }
    return target != NULL && target->etcd ? &etcd_system : &quorated_system;
}
