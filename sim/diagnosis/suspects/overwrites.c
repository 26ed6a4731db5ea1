/* Finds writes that the instance had no right to make: over a change that it had not seen, over the
 * key of another client's lease, or after its own lease had expired. */
#include "usage.h"

/* Returns the change that this one has replaced; NULL: none is known. */
static const struct access *previous_change(const struct usage *u, const struct access *write)
{
    const struct access *last = NULL;
    ARRAY_EACH (a, u->accesses) {
        if (is_change(a) && a->revision < write->revision &&
            (last == NULL || a->revision > last->revision) &&
            ranges_overlap(a->range, write->range)) {
            last = a;
        }
    }
    return last;
}

/* Returns the process's newest view of the key when it sent the write; NULL: it had none. */
static const struct access *last_view(const struct usage *u, const struct access *write)
{
    const struct access *last = NULL;
    ARRAY_EACH (a, u->accesses) {
        if (a->end_ns <= write->sent_ns && a->result == ACCESS_DONE && a->revision != 0 &&
            a->call != write->call && same_actor(a->actor, write->actor) &&
            ranges_overlap(a->range, write->range)) {
            last = a;
        }
    }
    return last;
}

/* Returns when the lease ends according to its renewals up to this time; INT64_MAX: not known. */
static int64_t lease_end_ns(const struct usage *u, int64_t lease, int64_t time_ns)
{
    int64_t promised_ns = NEVER_NS;
    int64_t gone_ns = INT64_MAX;
    ARRAY_EACH (r, u->renewals) {
        if (r->lease == lease && r->time_ns <= time_ns && r->until_ns > r->time_ns) {
            promised_ns = MAX(promised_ns, r->until_ns);
        } else if (r->lease == lease && r->time_ns <= time_ns) {
            gone_ns = MIN(gone_ns, r->time_ns);
        }
    }
    return MIN(promised_ns != NEVER_NS ? promised_ns : INT64_MAX, gone_ns);
}

static const char *guard_words(const struct access *write)
{
    if (write->compares_key) {
        return "its compare did not prevent that";
    }
    return write->compares_other_key ? "it compared only other keys" : "the request had no compare";
}

static void add_theft(struct usage *u, const struct access *write, const struct access *held)
{
    const char *why =
        usage_text(u, "%s %s at %s while %s held it with a lease; %s",
                   write->kind == ACCESS_PUT ? "overwrote" : "deleted", range_words(u, held->range),
                   usage_time(u, write->sent_ns), held->actor.name, guard_words(write));
    *PUSH(u, u->findings) =
        (struct finding){MISTAKE_THEFT, STRENGTH_STRONG, held->range,
                         .suspect = {write->actor.name, why, write->sent_ns, write->sent_ns,
                                     write->end_ns, .calls = {held->call, write->call}}};
}

static void add_overwrite(struct usage *u, const struct access *write, const struct access *view,
                          const struct access *unseen)
{
    const struct access *before = access_before(u, write);
    const bool is_retry = before != NULL && before->result == ACCESS_IN_DOUBT &&
                          slice_eq(before->range.key, write->range.key);
    const char *why = usage_text(
        u, "at %s%s replaced %s without having seen it: its %s%s at %s had revision %lld, and %s",
        usage_time(u, write->sent_ns), is_retry ? ", after a write without a response," : "",
        change_words(u, unseen), view->is_serializable ? "serializable " : "",
        is_write(view) ? "own write" : "read", usage_time(u, view->end_ns),
        (long long)view->revision, guard_words(write));
    const bool is_recent = view->sent_ns > write->sent_ns - 2 * SEC_NS;
    *PUSH(u, u->findings) = (struct finding){
        MISTAKE_OVERWRITE, is_write(view) ? STRENGTH_MEDIUM : STRENGTH_STRONG, unseen->range,
        .suspect = {
            write->actor.name, why, is_recent ? view->sent_ns : write->sent_ns, write->sent_ns,
            write->end_ns,
            .calls = {view->call, unseen->call, is_retry ? before->call : NULL, write->call}}};
}

void find_overwrites(struct usage *u)
{
    ARRAY_EACH (write, u->accesses) {
        const struct access *old =
            is_change(write) && is_of_instance(write->actor) ? previous_change(u, write) : NULL;
        if (old == NULL || old->actor.instance == write->actor.instance) {
            continue;
        }
        /* A key with a lease may have expired, which no call shows. */
        if (old->lease != 0) {
            const bool was_there = write->kind == ACCESS_DELETE ||
                                   (!write->compares_key &&
                                    lease_end_ns(u, old->lease, write->end_ns) > write->end_ns);
            if (was_there && old->lease != write->lease) {
                add_theft(u, write, old);
            }
            continue;
        }
        const struct access *view = last_view(u, write);
        if (view != NULL && view->revision < old->revision) {
            add_overwrite(u, write, view, old);
        }
    }
}

/* Returns the last put with which the process attached a key to a lease before this write; NULL:
 * there is none, or it has deleted that key. */
static const struct access *last_claim(const struct usage *u, const struct access *write)
{
    const struct access *claim = NULL;
    for (const struct access *a = u->accesses.items; a < write; a++) {
        if (!same_actor(a->actor, write->actor)) {
            continue;
        }
        if (is_change(a) && a->lease != 0) {
            claim = a;
        } else if (claim != NULL && a->kind == ACCESS_DELETE &&
                   ranges_overlap(a->range, claim->range)) {
            claim = NULL;
        }
    }
    return claim;
}

static bool has_revoked(const struct access *claim, const struct access *write)
{
    for (const struct call *call = claim->call + 1; call < write->call; call++) {
        if ((call->method == METHOD_LEASE_REVOKE || call->method == METHOD_RESIGN) &&
            strcmp(call->route->client->name, claim->actor.name) == 0) {
            return true;
        }
    }
    return false;
}

static void check_lease_of(struct usage *u, const struct access *write, const struct access *claim)
{
    const struct access *taken = first_change(u, claim->range, claim->revision, write->revision);
    const struct access *replaced = previous_change(u, write);
    const int64_t end_ns = lease_end_ns(u, claim->lease, write->end_ns);
    taken = taken != NULL && !same_actor(taken->actor, write->actor) ? taken : NULL;
    if ((taken == NULL && end_ns >= write->end_ns) || has_revoked(claim, write)) {
        return;
    }
    const bool has_rival = taken != NULL || (replaced != NULL && replaced->sent_ns > end_ns &&
                                             replaced->actor.instance != write->actor.instance);
    const char *loss = end_ns < write->end_ns
                           ? usage_text(u, "its lease for %s had expired at about %s",
                                        range_words(u, claim->range), usage_time(u, end_ns))
                           : usage_text(u, "it had lost %s", range_words(u, claim->range));
    const char *why =
        usage_text(u, "wrote %s at %s although %s%s; the request did not compare that key",
                   range_words(u, write->range), usage_time(u, write->sent_ns), loss,
                   taken != NULL ? usage_text(u, ", and %s had %s it", taken->actor.name,
                                              taken->kind == ACCESS_PUT ? "taken" : "deleted")
                                 : "");
    *PUSH(u, u->findings) = (struct finding){
        MISTAKE_EXPIRED_LEASE, has_rival ? STRENGTH_STRONG : STRENGTH_MEDIUM, write->range,
        .suspect = {write->actor.name, why, write->sent_ns, write->sent_ns, write->end_ns,
                    .calls = {claim->call, taken != NULL ? taken->call : NULL, write->call}}};
}

void find_expired_writers(struct usage *u)
{
    ARRAY_EACH (write, u->accesses) {
        const bool is_unfenced = is_change(write) && is_of_instance(write->actor) &&
                                 write->lease == 0 && !write->compares_other_key;
        const struct access *claim = is_unfenced ? last_claim(u, write) : NULL;
        if (claim != NULL && !ranges_overlap(claim->range, write->range)) {
            check_lease_of(u, write, claim);
        }
    }
}
