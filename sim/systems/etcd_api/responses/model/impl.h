#ifndef MODEL_IMPL_H
#define MODEL_IMPL_H

#include "model/key_space.h"

/* Returns the first key from `name` on, and for each level the last key before it, or NULL. */
struct model_key *model_seek(struct model *m, struct slice name, struct model_key **before);
/* Brings the lifetimes of a new or changed key, and of the links around it, up to date. */
void lifetimes_renew(struct model *m, struct model_key *key);

#endif
