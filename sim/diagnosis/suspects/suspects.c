/* Ranks the findings by how well each explains the complaint. */
#include <ctype.h>

#include "base/sort.h"
#include "usage.h"

#define LAST_ACCESSES 6 /* of the instance that complains, which show the keys that it means */
#define ROUTINE_COUNT 6 /* so many findings of a kind that did no harm make it a habit */
#define NAMES_MAX     8
#define WORDS_READ    200
#define NUMBER_LEAST  4 /* digits; a shorter number is rather a count than a name */
#define SCORE_SHOWN   2
#define SCORE_LIKELY  3

/* What the instance had just looked at. */
struct check {
    const struct access *last[LAST_ACCESSES];
    size_t count;
    /* When it had last looked at that without a complaint; NEVER_NS: never. */
    int64_t passed_ns;
    struct slice names[NAMES_MAX];
    size_t name_count;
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

static bool is_in_word(uint8_t c)
{
    return isalnum(c) || c == '-' || c == '_';
}

/* True if the word is in the key, and is no part of a longer one there. */
static bool has_word(struct slice key, struct slice word)
{
    for (size_t i = 0; i + word.len <= key.len; i++) {
        if (memcmp(key.ptr + i, word.ptr, word.len) == 0 &&
            (i == 0 || !is_in_word(key.ptr[i - 1])) &&
            (i + word.len == key.len || !is_in_word(key.ptr[i + word.len]))) {
            return true;
        }
    }
    return false;
}

/* True if the word singles out some of the written keys, by their names or their values. */
static bool is_name(const struct usage *u, struct slice word)
{
    size_t writes = 0;
    size_t named = 0;
    bool has_digit = false;
    for (size_t i = 0; i < word.len; i++) {
        has_digit |= isdigit(word.ptr[i]) != 0;
    }
    ARRAY_EACH (a, u->accesses) {
        writes += is_write(a);
        named += is_write(a) && (has_word(a->range.key, word) || slice_eq(a->value, word));
    }
    int64_t number = 0;
    const bool is_count = slice_to_i64(word, &number) == 0 && word.len < NUMBER_LEAST;
    return has_digit && !is_count && named > 0 && named * 2 <= writes;
}

/* Finds the words of the complaint that name keys. */
static void read_names(const struct usage *u, struct check *check)
{
    struct slice rest = slice_str(u->complaint.text);
    for (size_t i = 0; i < WORDS_READ && rest.len > 0 && check->name_count < NAMES_MAX; i++) {
        size_t len = 0;
        while (len < rest.len && rest.ptr[len] > ' ' &&
               strchr("\"'`,;:=()[]{}", rest.ptr[len]) == NULL) {
            len++;
        }
        if (len > 0 && is_name(u, slice_of(rest.ptr, len))) {
            check->names[check->name_count++] = slice_of(rest.ptr, len);
        }
        rest = slice_from(rest, len + 1);
    }
}

static bool is_named(const struct usage *u, const struct check *check, const struct finding *f)
{
    ARRAY_EACH (a, u->accesses) {
        for (size_t i = 0; i < check->name_count && is_write(a); i++) {
            const bool is_shown =
                a->sent_ns == f->suspect.acted_ns || ranges_overlap(a->range, f->range);
            if (is_shown &&
                (has_word(a->range.key, check->names[i]) || slice_eq(a->value, check->names[i]))) {
                return true;
            }
        }
    }
    return false;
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
    case MISTAKE_OUTLIER:
    case MISTAKE_AFTER_TROUBLE:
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
    if (check->name_count > 0) {
        /* A range is likely to contain a named key by chance, so it counts less. */
        const int bonus = f->range.end.len == 0 ? 3 : 1;
        score += (is_own || !is_private(f)) && is_named(u, check, f) ? bonus : -2;
    } else if (!is_checked(check, f->range)) {
        score -= 2;
    }
    score -= is_routine(u, check, f) ? 1 : 0;
    score -= !is_own && is_private(f) ? 2 : 0;
    return score;
}

/* Since the last check that passed, the first finding is the cause and later ones may be its
 * consequences. Before that check, the later one is more likely. */
static int by_likelihood(const void *one, const void *other, void *data)
{
    const struct finding *a = one;
    const struct finding *b = other;
    const int64_t passed_ns = ((const struct check *)data)->passed_ns;
    const int64_t a_ns = a->suspect.acted_ns;
    const int64_t b_ns = b->suspect.acted_ns;
    if (a->score != b->score) {
        return a->score > b->score ? -1 : 1;
    }
    if (a_ns >= passed_ns && b_ns >= passed_ns) {
        return (a_ns > b_ns) - (a_ns < b_ns);
    }
    return (a_ns < b_ns) - (a_ns > b_ns);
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
    find_outliers(&u);
    find_writes_after_trouble(&u);
    find_stale_reads(&u);
    find_torn_reads(&u);
    find_watch_mistakes(&u);
    struct check check = read_check(&u);
    read_names(&u, &check);
    for (size_t i = 0; i < u.findings.count; i++) {
        u.findings.items[i].score = score_of(&u, &check, &u.findings.items[i]);
    }
    sort_stable(u.findings.items, u.findings.count, sizeof(struct finding), by_likelihood, &check,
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
