/* Gives the platform's name server the records of a scenario. */
#include "run.h"

void dns_apply(struct run *run, const struct dns_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        platform_set_dns(run->platform, &list->items[i]);
    }
}
