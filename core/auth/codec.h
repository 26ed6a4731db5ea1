/* Lengths and hashes of encoded users and roles. Private to core/auth. */
#ifndef AUTH_CODEC_H
#define AUTH_CODEC_H

#include "auth/auth.h"

/* These set `size` and `hash` of the item. */
void codec_measure_user(struct mem *mem, struct auth_user *user);
void codec_measure_role(struct mem *mem, struct auth_role *role);

#endif
