/* Checks the lists below the key `hosts`. Each function returns the index of the first invalid
 * item, or the count of the list. */
#ifndef SCENARIO_HOSTS_LISTS_H
#define SCENARIO_HOSTS_LISTS_H

#include "base/text_list.h"

size_t hosts_find_invalid_path(const struct text_list *paths);
/* `unit` is that of etcd; NULL: the default. */
size_t hosts_find_invalid_unit(const char *unit, const struct text_list *others);

#endif
