/* Joins the subjects to one table, and asks its rows for their claims. */
#include "base/assert.h"
#include "evidence.h"

#define CLAIMS_MAX ((size_t)4 * RESPONSES_BUGS_MAX)

static const struct bug_subject *const subjects[] = {
    &keys_bugs,        &alarms_bugs,   &clients_bugs,    &watches_bugs,  &leases_bugs,
    &permissions_bugs, &users_bugs,    &membership_bugs, &disks_bugs,    &snapshots_bugs,
    &starts_bugs,      &requests_bugs, &races_bugs,      &leftovers_bugs};

size_t bug_count(void)
{
    size_t count = 0;
    for (size_t i = 0; i < COUNT(subjects); i++) {
        count += subjects[i]->count;
    }
    return count;
}

const struct bug *bug_at(size_t number)
{
    size_t i = 0;
    ASSERT(number < bug_count());
    for (; number >= subjects[i]->count; i++) {
        number -= subjects[i]->count;
    }
    return &subjects[i]->rows[number];
}

const struct bug *bug_named(const char *name)
{
    for (size_t i = 0; i < bug_count(); i++) {
        if (strcmp(bug_at(i)->name, name) == 0) {
            return bug_at(i);
        }
    }
    return NULL;
}

bool bug_is_reproduced_by(const struct bug *bug, const char *scenario)
{
    struct slice rest = slice_str(scenario);
    return bug->scenario != NULL && (slice_eq_str(rest, bug->scenario) ||
                                     slice_eq_str(slice_cut(&rest, '.'), bug->scenario));
}

static size_t number_of(const struct bug *bug)
{
    size_t number = 0;
    for (size_t i = 0; i < COUNT(subjects); i++) {
        for (size_t k = 0; k < subjects[i]->count; k++, number++) {
            if (&subjects[i]->rows[k] == bug) {
                return number;
            }
        }
    }
    return SIZE_MAX;
}

uint64_t etcd_known_triggers(const char *version)
{
    uint64_t triggers = 0;
    for (size_t i = 0; i < bug_count(); i++) {
        triggers |= bug_affects(bug_at(i), version) ? bug_at(i)->avoided_by : 0;
    }
    return triggers;
}

struct entry {
    const struct bug *bug; /* NULL ends the list */
    const struct bug_claim *claim;
};

static bool is_claim_of_row(const struct bug_claim *c)
{
    return c != NULL &&
           (c->signature.fingerprint != NULL || c->symptoms != 0 || c->deviation != DEVIATION_NONE);
}

/* Returns the claims of all rows, in the order in which they are asked. */
static const struct entry *ranked_claims(void)
{
    static struct entry entries[CLAIMS_MAX + 1];
    if (entries[0].bug != NULL) {
        return entries;
    }
    size_t count = 0;
    ASSERT(bug_count() <= RESPONSES_BUGS_MAX);
    for (size_t i = 0; i < bug_count(); i++) {
        for (const struct bug_claim *c = bug_at(i)->claims; is_claim_of_row(c); c++) {
            ASSERT(count < CLAIMS_MAX);
            size_t at = count++;
            for (; at > 0 && entries[at - 1].claim->rank > c->rank; at--) {
                entries[at] = entries[at - 1];
            }
            entries[at] = (struct entry){bug_at(i), c};
        }
    }
    return entries;
}

static bool is_about(const struct bug_claim *c, const struct symptom *s)
{
    const char *place = s->failure != NULL ? s->failure->place : NULL;
    return (c->symptoms & s->kind) != 0 &&
           (c->place == NULL || (place != NULL && strcmp(c->place, place) == 0));
}

struct bug_match etcd_claim(struct journal *journal, const struct symptom *symptom)
{
    struct bug_match match = {0};
    for (const struct entry *e = ranked_claims(); e->bug != NULL && !is_match(&match); e++) {
        if (symptom->kind == SYMPTOM_FAILURE && e->claim->signature.fingerprint != NULL) {
            match = signature_match(e->bug, &e->claim->signature, journal, symptom->failure);
        } else if (is_about(e->claim, symptom)) {
            match = e->claim->recognise(e->bug, journal, symptom);
        }
    }
    return match;
}

struct responses_split *claim_split(struct journal *journal, const struct symptom *s)
{
    struct responses_split *split = NULL;
    for (const struct entry *e = ranked_claims(); e->bug != NULL && split == NULL; e++) {
        split = is_about(e->claim, s) ? e->claim->splits(e->bug, journal, s) : NULL;
    }
    return split;
}

struct responses_split *claim_earliest_split(struct journal *journal, const struct symptom *s)
{
    struct responses_split *split = NULL;
    for (const struct entry *e = ranked_claims(); e->bug != NULL; e++) {
        if (is_about(e->claim, s)) {
            split = earlier_split(split, e->claim->splits(e->bug, journal, s));
        }
    }
    return split;
}

static bool claim_deviation(struct verifier *a, struct deviation *d)
{
    for (const struct entry *e = ranked_claims(); e->bug != NULL && !d->is_exclusive; e++) {
        if (e->claim->deviation == d->kind && e->claim->allows(e->bug, a, d)) {
            return true;
        }
    }
    return false;
}

const struct known_bugs etcd_known_bugs = {bug_named, number_of, claim_deviation};
