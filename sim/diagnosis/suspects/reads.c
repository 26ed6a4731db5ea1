/* Finds reads that gave an instance an outdated or a mixed view of the keys. */
#include "journal/stalls.h"
#include "usage.h"

#define READS_TOGETHER 8 /* so many reads in a row may be meant as one view */

/* Returns the newest change of the range that was acknowledged before the read and that it lacks.
 */
static const struct access *missed_change(const struct usage *u, const struct access *read)
{
    const struct access *missed = NULL;
    ARRAY_EACH (a, u->accesses) {
        if (is_change(a) && a->result == ACCESS_DONE && a->end_ns <= read->sent_ns &&
            a->revision > read->revision && ranges_overlap(a->range, read->range) &&
            (missed == NULL || a->revision > missed->revision)) {
            missed = a;
        }
    }
    return missed;
}

static const char *member_of(const struct usage *u, const struct call *call)
{
    const uint64_t set = call_member_set(u->journal, call);
    return set != 0 ? u->journal->members[__builtin_ctzll(set)].spec->name : "its endpoint";
}

void find_stale_reads(struct usage *u)
{
    ARRAY_EACH (read, u->accesses) {
        const struct access *missed = read->is_serializable ? missed_change(u, read) : NULL;
        if (missed == NULL || !is_of_instance(read->actor)) {
            continue;
        }
        const char *why = usage_text(
            u,
            "read %s at %s with a serializable read, and got the old revision %lld from %s, "
            "without %s",
            range_words(u, read->range), usage_time(u, read->sent_ns), (long long)read->revision,
            member_of(u, read->call), change_words(u, missed));
        *PUSH(u, u->findings) =
            (struct finding){MISTAKE_STALE_READ, STRENGTH_STRONG, read->range,
                             .suspect = {read->actor.name, why, read->sent_ns, read->sent_ns,
                                         read->end_ns, .calls = {missed->call, read->call}}};
    }
}

/* Returns a change that only the second read shows, although it is also in the range of the first
 * or its transaction wrote there; NULL: there is none. */
static const struct access *tearing_change(const struct usage *u, const struct access *first,
                                           const struct access *second)
{
    const bool are_pages = first->is_page && slice_eq(first->range.end, second->range.end);
    ARRAY_EACH (a, u->accesses) {
        if (!is_change(a) || a->revision <= first->revision || a->revision > second->revision ||
            !ranges_overlap(a->range, first->range) || ranges_overlap(a->range, second->range)) {
            continue;
        }
        if (are_pages || first_change(u, second->range, a->revision - 1, a->revision + 1) != NULL) {
            return a;
        }
    }
    return NULL;
}

void find_torn_reads(struct usage *u)
{
    ARRAY_EACH (second, u->accesses) {
        const struct access *first = second;
        for (size_t i = 1; i < READS_TOGETHER && second->kind == ACCESS_READ; i++) {
            first = access_before(u, first);
            if (first == NULL || first->kind != ACCESS_READ ||
                slice_eq(first->range.key, second->range.key)) {
                break;
            }
            const struct access *change =
                first->revision < second->revision ? tearing_change(u, first, second) : NULL;
            if (change == NULL) {
                continue;
            }
            const char *why = usage_text(
                u, "read %s at revision %lld and %s at revision %lld, so that its view lacks %s",
                range_words(u, first->range), (long long)first->revision,
                range_words(u, second->range), (long long)second->revision,
                change_words(u, change));
            *PUSH(u, u->findings) = (struct finding){
                MISTAKE_TORN_READ, STRENGTH_STRONG, second->range,
                .suspect = {second->actor.name, why, first->sent_ns, second->sent_ns,
                            second->end_ns, .calls = {first->call, change->call, second->call}}};
            break;
        }
    }
}
