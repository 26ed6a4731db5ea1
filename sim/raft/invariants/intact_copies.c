/* Finds the members that still hold every committed entry on an undamaged disk. */
#include <string.h>

#include "base/text.h"
#include "internal.h"

void invariants_damaged(struct invariants_place *place, bool on)
{
    place->damaged = on;
}

/* True if the member would have every committed entry after a power failure. */
static bool is_whole(const struct invariants *c, const struct member *m)
{
    index_t last = c->committed.count;
    return m != NULL && !m->place->damaged && m->durable >= last &&
           !cells_differ(cell_at(m, last), c->committed.items[last - 1]);
}

bool invariants_can_lose(const struct invariants_place *place, struct buf *who)
{
    const struct invariants *c = place->invariants;
    size_t whole = 0;
    if (c->configs.count == 0 || c->committed.count == 0) {
        if (who != NULL) {
            buf_add_str(who, "no member is known yet that holds the committed entries");
        }
        return false;
    }
    const struct config *config = c->configs.items[c->configs.count - 1];
    for (size_t i = 0; i < config->voter_count; i++) {
        const struct member *m = invariants_member_find(c, config->voters[i]);
        /* The machines (places) are compared by name, because a member may still refer to its place
         * in an older check, from which invariants_fork copied this one. */
        if (is_whole(c, m) && strcmp(m->place->name, place->name) != 0) {
            if (who != NULL) {
                buf_printf(who, "%s%s", text_comma(whole), m->place->name);
            }
            whole++;
        }
    }
    if (who != NULL) {
        buf_printf(who, "%s every committed entry without %s; quorum is %zu",
                   whole == 0   ? "no member still holds"
                   : whole == 1 ? " still holds"
                                : " still hold",
                   place->name, config_quorum(config));
    }
    return whole >= config_quorum(config);
}

/* Returns the term of the member's newest durable vote if no entry of that term is committed; 0:
 * there is no such vote. Without it, the member could help to elect a second leader in that term.
 * Once an entry is committed, a quorum of the other voters is in that term or a later one. */
static term_t open_vote(const struct invariants *c, const struct member *m)
{
    const struct ballots *votes = &m->durable_votes;
    term_t newest = votes->count > 0 ? votes->items[votes->count - 1].term : 0;
    term_t last = c->committed.count > 0 ? c->committed.items[c->committed.count - 1].term : 0;
    return last != 0 && newest > last ? newest : 0;
}

bool invariants_can_forget(const struct invariants_place *place, struct buf *who)
{
    const struct invariants *c = place->invariants;
    list_each (it, &c->members) {
        const struct member *m = container_of(it, struct member, link);
        if (m->place == place && m->durable > c->committed.count) {
            if (who != NULL) {
                buf_printf(
                    who,
                    "%s holds entries through %llu that are durable and may still be committed",
                    place->name, (unsigned long long)m->durable);
            }
            return false;
        }
        term_t term = m->place == place ? open_vote(c, m) : 0;
        if (term != 0) {
            if (who != NULL) {
                buf_printf(who, "%s has voted in term %llu, in which nothing is committed yet",
                           place->name, (unsigned long long)term);
            }
            return false;
        }
    }
    return invariants_can_lose(place, who);
}
