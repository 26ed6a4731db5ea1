/* Says whose data was compared, and how to compare the rest. Only hashes show that members have the
 * same keys and values: leaders, revisions and Raft indexes can be equal without that. */
#include "state_impl.h"

void profile_place_hashes(struct profile *p)
{
    ARRAY_EACH (hash, p->bare_hashes) {
        struct profile_member *found = NULL;
        size_t count = 0;
        for (struct profile_member *m = p->members; m < p->members + p->total; m++) {
            if (urls_share_address(m->status.endpoint, hash->endpoint) ||
                urls_share_address(m->client_urls, hash->endpoint)) {
                found = m;
                count++;
            }
        }
        /* Each machine can have been asked at the same local address. */
        bool is_ambiguous = false;
        ARRAY_EACH (other, p->bare_hashes) {
            is_ambiguous |=
                other->hash != hash->hash && strcmp(other->endpoint, hash->endpoint) == 0;
        }
        if (count != 1 || is_ambiguous) {
            profile_note(
                p, PROFILE_WARNING, "a hash of %s is ignored: %s; use `endpoint hashkv -w json`",
                hash->endpoint, is_ambiguous ? "there are several" : "it does not show its member");
        } else if (found->status.hash_revision == 0) {
            found->status.hash = hash->hash;
        }
    }
}

/* Returns the voters whose hashes were compared with that of `first`, directly or through others.
 */
static uint32_t compared_with(const struct profile *p, size_t first)
{
    uint32_t set = 1U << first;
    for (uint32_t before = 0; before != set;) {
        before = set;
        for (size_t i = 0; i < p->total; i++) {
            for (size_t k = 0; k < p->total && (before >> i & 1) != 0; k++) {
                const struct profile_member *a = &p->members[i];
                const struct profile_member *b = &p->members[k];
                if (members_hashed_alike(a, b) || members_compare(a, b) == SAME_HASH) {
                    set |= 1U << k;
                }
            }
        }
    }
    return set & ((1U << p->count) - 1);
}

/* Returns the largest group of voters that were compared; 0: no two were. A write between two
 * responses splits the voters into groups, whose hashes say nothing about each other. */
static uint32_t compared_voters(const struct profile *p)
{
    uint32_t largest = 0;
    for (size_t i = 0; i < p->count; i++) {
        const uint32_t group = compared_with(p, i);
        largest = __builtin_popcount(group) > __builtin_popcount(largest) ? group : largest;
    }
    return __builtin_popcount(largest) > 1 ? largest : 0;
}

/* Returns the revision of the hashes if the status shows that all these voters have later ones, as
 * when a file is left from an earlier checkup; else 0. */
static uint64_t outdated_revision(const struct profile *p, uint32_t set)
{
    uint64_t hashed = 0;
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < p->count; i++) {
        if ((set >> i & 1) != 0) {
            hashed = MAX(hashed, p->members[i].status.hash_revision);
            lowest = MIN(lowest, p->members[i].status.revision);
        }
    }
    return hashed < lowest ? hashed : 0;
}

/* True if a hash without a revision differs from another one, and the status does not show that the
 * two members have different numbers of entries. */
static bool differ_unexplained(const struct member_status *a, const struct member_status *b)
{
    const bool is_explained = a->present && b->present && a->index != b->index;
    return a->hash != 0 && a->hash_revision == 0 && b->hash != 0 && a->hash != b->hash &&
           !is_explained;
}

/* True if a member is far ahead of the leader, and no hash shows that it has the leader's data.
 * Either the cluster was busy between the two responses, or the leader has lost entries. */
static bool is_ahead_unexplained(const struct profile_member *m,
                                 const struct profile_member *leader)
{
    const bool is_far_ahead = leader->leads && leader->status.index > 0 &&
                              m->status.index > leader->status.index + THRESHOLD_LAG_ENTRIES;
    const bool has_same_data = members_hashed_alike(m, leader) &&
                               m->status.hash == leader->status.hash &&
                               leader->status.hash_revision >= leader->status.revision;
    return is_far_ahead && !has_same_data;
}

const char *comparison_doubt(const struct profile *p)
{
    for (size_t i = 0; i < p->total; i++) {
        for (size_t k = 0; k < p->total; k++) {
            const struct profile_member *a = &p->members[i];
            const struct profile_member *b = &p->members[k];
            if (differ_unexplained(&a->status, &b->status)) {
                return text_printf(p->mem,
                                   "Cannot tell: %s and %s have different hashes, but only `-w "
                                   "json` shows whether a write or a compaction explains that.",
                                   a->name, b->name);
            }
            if (is_ahead_unexplained(a, b)) {
                return text_printf(p->mem,
                                   "Cannot tell: %s is %llu entries ahead of the leader %s, and "
                                   "only hashes show whether they have the same data.",
                                   a->name, (unsigned long long)(a->status.index - b->status.index),
                                   b->name);
            }
        }
    }
    return NULL;
}

/* Returns the option of etcdctl for the voters that may respond; NULL: there is at most one. */
static const char *endpoints_option(const struct profile *p)
{
    struct buf urls = {.mem = p->mem};
    struct buf option = {.mem = p->mem};
    size_t count = 0;
    bool are_known = !p->lacks_voters;
    for (const struct profile_member *m = p->members; m < p->members + p->count; m++) {
        const char *url = m->status.endpoint != NULL ? m->status.endpoint : profile_endpoint(p, m);
        if (!profile_member_is_silent(m)) {
            are_known &= url != NULL;
            buf_printf(&urls, "%s%s", count++ > 0 ? "," : "", url != NULL ? url : "");
        }
    }
    if (count < 2 && (p->roster == ROSTER_CERTAIN || count < p->count)) {
        return NULL;
    }
    if (count < 2 || !are_known) {
        return "--cluster";
    }
    buf_add_str(&option, "--endpoints=");
    text_shell_word(&option, buf_cstr(&urls));
    return buf_cstr(&option);
}

struct data_comparison comparison_of(const struct profile *p)
{
    uint32_t compared = compared_voters(p);
    uint32_t left = ((1U << p->count) - 1) & ~compared;
    const char *option = endpoints_option(p);
    const uint64_t outdated = outdated_revision(p, compared);
    struct data_comparison c = {.is_complete = left == 0 && outdated == 0};
    if (c.is_complete) {
        return c;
    }
    if (option == NULL) {
        c.sentence = "No data was compared: that needs two voters that respond.";
        return c;
    }
    if (left == 0) {
        c.sentence = text_printf(p->mem, "The writes after revision %llu were not compared.",
                                 (unsigned long long)outdated);
    } else if (compared != 0) {
        c.sentence =
            text_printf(p->mem, "The data of %s was not compared.", profile_names(p, left));
    } else {
        c.sentence = "No data was compared: the files have no hashes of one revision.";
    }
    if (compared != 0 && outdated == 0 && (left & profile_available(p)) == 0) {
        return c;
    }
    /* A member has every revision up to its own, and the echo tells the checkup which it was. */
    c.command = text_printf(p->mem,
                            "e=%s\n"
                            "r=$(etcdctl endpoint status \"$e\" -w fields | awk '/^\"Rev/{print "
                            "$3}' | sort -n | head -1)\n"
                            "(echo endpoint hashkv --rev=$r; etcdctl endpoint hashkv \"$e\" "
                            "--rev=$r -w json) >hashes.txt",
                            option);
    c.sentence = text_printf(
        p->mem, "%s To compare, add hashes.txt from these read-only commands:", c.sentence);
    return c;
}
