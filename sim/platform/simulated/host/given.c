/* The files that a run gives to the unmodified programs of a host. */
#include <string.h>

#include "base/assert.h"
#include "impl.h"

/* Returns the place of the file, or else the first free one; HOST_GIVEN_MAX: there is none. */
static size_t place_of(const struct host *host, const char *path)
{
    size_t i = 0;
    while (i < HOST_GIVEN_MAX && host->given[i].name != NULL &&
           strcmp(host->given[i].name, path) != 0) {
        i++;
    }
    return i;
}

void host_give_file(struct host *host, const char *path, const char *text)
{
    size_t i = place_of(host, path);
    ASSERT(i < HOST_GIVEN_MAX);
    host->given[i] = (struct env_var){path, text};
}

const char *host_given_file(const struct host *host, const char *path)
{
    size_t i = place_of(host, path);
    return i < HOST_GIVEN_MAX ? host->given[i].value : NULL;
}
