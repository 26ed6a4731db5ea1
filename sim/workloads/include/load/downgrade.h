/* `downgrade validate VERSION`, `downgrade enable VERSION` and `downgrade cancel` for etcd 3.5,
 * which has the RPC although its etcdctl lacks the command. These words follow the options
 * --endpoints=URLS and, with authentication, --user=NAME:PASSWORD. */
#ifndef LOAD_DOWNGRADE_H
#define LOAD_DOWNGRADE_H

#include "env/env.h"

extern const struct env_program downgrade_program;

#endif
