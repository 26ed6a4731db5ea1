/* The settings of stock etcd, their defaults, and a normal form of their values. */
#ifndef SCENARIO_ETCD_SETTINGS_H
#define SCENARIO_ETCD_SETTINGS_H

#include "base/mem.h"

/* Returns the one name that stands for all spellings of a flag, which has no dashes in front and no
 * `experimental-`. NULL: no version of etcd that Quorate knows has the flag. */
const char *etcd_setting_name(const char *flag);
/* Returns the setting whose name the text may be a misspelling of; NULL: none is near. */
const char *etcd_setting_nearest(const char *text);
/* True if etcd reads the setting only when it creates or joins a cluster, so no state has it. */
bool etcd_setting_is_for_one_start(const char *name);
/* Returns the value in a form in which equal meanings have equal texts; NULL: etcd refuses it. */
const char *etcd_setting_normal(struct mem *mem, const char *name, const char *value);

#endif
