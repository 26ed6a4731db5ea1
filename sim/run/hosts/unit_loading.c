/* Which units systemd keeps in memory, so that changes of their files need `daemon-reload`
 * (systemd.unit(5), UNIT GARBAGE COLLECTION). All others are read anew whenever they are named. */
#include "base/each.h"
#include "unit.h"

#define REFERENCES "Wants Requires BindsTo PartOf Conflicts Before After"

/* A script that brings its own unit in place of a package that it has not asked for is meant for a
 * machine on which that unit is new. */
static bool is_held_by_target(const struct unit *u)
{
    return u->was_enabled &&
           (u->had_own_links || u->starts > 0 || !unit_lacks_package_links(u->host, u->name));
}

static bool is_in_use(const struct unit *u)
{
    return u->phase != UNIT_DEAD || u->job != JOB_NONE || u->result != RESULT_SUCCESS ||
           is_held_by_target(u);
}

bool unit_is_loaded(const struct unit *u)
{
    /* systemd looks again for a unit that it has not found. */
    if (u->file.path == NULL) {
        return false;
    }
    struct mem *mem = u->host->mem;
    ARRAY(const struct unit *) holders = {0};
    bool is_loaded = false;
    *ARRAY_PUSH(mem, holders) = u;
    for (size_t i = 0; i < holders.count && !is_loaded; i++) {
        is_loaded = is_in_use(holders.items[i]);
        for (size_t k = 0; k < u->host->units.count && !is_loaded; k++) {
            const struct unit *other = u->host->units.items[k];
            bool is_new = unit_refers_to(other, REFERENCES, holders.items[i]);
            for (size_t n = 0; n < holders.count && is_new; n++) {
                is_new = holders.items[n] != other;
            }
            if (is_new) {
                *ARRAY_PUSH(mem, holders) = other;
            }
        }
    }
    mem_free(mem, (void *)holders.items);
    return is_loaded;
}

void units_reload(struct host *host)
{
    ARRAY_EACH (u, host->units) {
        struct unit_file now;
        unit_file_read(host, (*u)->name, &now);
        /* A running unit can still be stopped after its file is removed. */
        if (now.path != NULL || (*u)->phase == UNIT_DEAD) {
            (*u)->file = now;
        }
    }
    units_find_all(host);
    ARRAY_EACH (u, host->units) {
        (*u)->was_enabled = unit_starts_at_boot(host, (*u)->name);
        (*u)->had_own_links = unit_lacks_package_links(host, (*u)->name);
    }
}

void units_note_package(struct host *host)
{
    const bool may_be_new = !host->is_package_wanted && host->member != NULL &&
                            host->init != NULL && !host->member->view->ever_started;
    host->is_package_wanted = true;
    if (may_be_new) {
        units_reload(host);
    }
}
