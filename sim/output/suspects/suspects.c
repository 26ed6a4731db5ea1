/* Ranks the findings by how well each explains the complaint. */
#include "base/sort.h"
#include "base/text.h"
#include "usage.h"

#define LAST_ACCESSES 6 /* of the instance that complains, which show the keys that it means */
#define ROUTINE_COUNT 6 /* so many findings of a kind that did no harm make it a habit */
#define SCORE_SHOWN   1
#define SCORE_LIKELY  3

/* What the instance had just looked at. */
struct check {
    const struct access *last[LAST_ACCESSES];
    size_t count;
    /* When it had last looked at that without a complaint; NEVER_NS: never. */
    int64_t passed_ns;
};

static bool is_of_complainer(const struct usage *u, const struct access *a)
{
    return is_of_instance(a->actor) && strcmp(a->actor.name, u->complaint.instance) == 0 &&
           a->call->end_ns <= u->complaint.time_ns;
}

static struct check read_check(const struct usage *u)
{
    struct check check = {.passed_ns = NEVER_NS};
    const struct access *read = NULL;
    for (size_t i = u->accesses.count; i-- > 0 && check.passed_ns == NEVER_NS;) {
        const struct access *a = &u->accesses.items[i];
        const bool is_event =
            a->kind == ACCESS_EVENT && strcmp(a->actor.name, u->complaint.instance) == 0;
        if (!is_event && !is_of_complainer(u, a)) {
            continue;
        }
        if (check.count < LAST_ACCESSES) {
            check.last[check.count++] = a;
        }
        if (read == NULL && a->kind != ACCESS_EVENT) {
            read = a;
        } else if (read != NULL && a->kind == read->kind && a->call != read->call &&
                   slice_eq(a->range.end, read->range.end) &&
                   shape_of(a->range.key, 0) == shape_of(read->range.key, 0) &&
                   (a->kind != ACCESS_READ || slice_eq(a->range.key, read->range.key))) {
            check.passed_ns = a->sent_ns;
        }
    }
    return check;
}

static bool is_named(const struct usage *u, struct key_range range)
{
    const char *key = mem_strdup(u->mem, (const char *)range.key.ptr, range.key.len);
    return strlen(key) >= 3 && text_find(slice_str(u->complaint.text), key) >= 0;
}

static bool is_checked(const struct check *check, struct key_range range)
{
    for (size_t i = 0; i < check->count; i++) {
        if (ranges_overlap(check->last[i]->range, range)) {
            return true;
        }
    }
    return false;
}

static bool is_routine(const struct usage *u, const struct check *check, const struct finding *f)
{
    size_t harmless = 0;
    ARRAY_EACH (other, u->findings) {
        harmless += other->kind == f->kind && other->suspect.to_ns < check->passed_ns;
    }
    return harmless >= ROUTINE_COUNT;
}

/* True if the mistake spoils only what the instance itself knows. */
static bool is_private(const struct finding *f)
{
    switch (f->kind) {
    case MISTAKE_THEFT:
    case MISTAKE_OVERWRITE:
    case MISTAKE_EXPIRED_LEASE:
    case MISTAKE_HALF_DONE: return false;
    case MISTAKE_UNNOTICED_WRITE: return f->strength != STRENGTH_STRONG;
    default: return true;
    }
}

static int score_of(const struct usage *u, const struct check *check, const struct finding *f)
{
    const bool is_own = strcmp(f->suspect.instance, u->complaint.instance) == 0;
    int score = (int)f->strength;
    score += f->suspect.to_ns >= check->passed_ns ? 1 : 0;
    if (is_named(u, f->range)) {
        score += 1;
    } else if (!is_checked(check, f->range)) {
        score -= 2;
    }
    score -= is_routine(u, check, f) ? 1 : 0;
    score -= !is_own && is_private(f) ? 2 : 0;
    return score;
}

static int by_likelihood(const void *one, const void *other, void *unused)
{
    const struct finding *a = one;
    const struct finding *b = other;
    (void)unused;
    if (a->score != b->score) {
        return a->score > b->score ? -1 : 1;
    }
    return (a->suspect.acted_ns < b->suspect.acted_ns) -
           (a->suspect.acted_ns > b->suspect.acted_ns);
}

/* True if a better finding has the same instance and kind, so that this one would add little. */
static bool repeats_better(const struct usage *u, const struct finding *f)
{
    for (const struct finding *better = u->findings.items; better < f; better++) {
        if (better->kind == f->kind && strcmp(better->suspect.instance, f->suspect.instance) == 0) {
            return true;
        }
    }
    return false;
}

struct suspects suspects_find(const struct journal *journal, struct complaint complaint,
                              struct mem *mem)
{
    struct usage u = {.journal = journal, .mem = mem, .complaint = complaint};
    struct suspects found = {0};
    usage_read(&u);
    /* Of equally likely findings about one call, the first here says most. */
    find_expired_writers(&u);
    find_overwrites(&u);
    find_failed_writes(&u);
    find_half_done_updates(&u);
    find_stale_reads(&u);
    find_torn_reads(&u);
    find_watch_mistakes(&u);
    const struct check check = read_check(&u);
    for (size_t i = 0; i < u.findings.count; i++) {
        u.findings.items[i].score = score_of(&u, &check, &u.findings.items[i]);
    }
    sort_stable(u.findings.items, u.findings.count, sizeof(struct finding), by_likelihood, NULL,
                mem);
    ARRAY_EACH (f, u.findings) {
        if (found.count < SUSPECTS_MAX && f->score >= SCORE_SHOWN && !repeats_better(&u, f)) {
            struct suspect *suspect = &found.items[found.count++];
            *suspect = f->suspect;
            suspect->is_likely = f->score >= SCORE_LIKELY;
            suspect->is_strong = f->strength == STRENGTH_STRONG;
        }
    }
    return found;
}
