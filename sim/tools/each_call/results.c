/* The results of the cases. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/key_pattern.h"
#include "journal/known.h"
#include "runner/moments.h"

const char *const case_result_names[CASE_RESULTS] = {
    [RESULT_OK] = "ok",         [RESULT_KNOWN] = "known",         [RESULT_NOT_RUN] = "not run",
    [RESULT_MISSED] = "missed", [RESULT_UNDECIDED] = "undecided", [RESULT_FAILED] = "failed"};

/* Which fault of a run has not hit. */
enum miss {
    MISS_NONE,
    MISS_CALL,
    MISS_OUTAGE
};

bool outage_has_missed(const struct journal *journal)
{
    for (size_t i = 0; i < journal->s->step_count; i++) {
        if (is_same_text(journal->s->steps[i].label, OUTAGE_LABEL)) {
            return journal->steps[i].misses > 0;
        }
    }
    return false;
}

bool description_has_missed_outage(struct slice description)
{
    struct reader r = reader_of(description);
    return read_u8(&r) == MISS_OUTAGE;
}

bool description_has_miss(struct slice description)
{
    struct reader r = reader_of(description);
    return read_u8(&r) != MISS_NONE;
}

const char *description_other_hit(const struct call_table *table, const struct call_case *c,
                                  struct slice description)
{
    struct reader r = reader_of(description);
    const enum miss miss = read_u8(&r);
    (void)read_u32(&r);
    (void)read_u8(&r);
    if (c->row == NULL || r.failed || miss != MISS_NONE) {
        return NULL;
    }
    const struct slice key = slice_from(description, 2 * sizeof(uint8_t) + sizeof(uint32_t));
    const char *pattern = key.len > 0 ? key_pattern(key, table->mem) : NULL;
    if (pattern == NULL || is_same_text(pattern, c->row->key)) {
        return NULL;
    }
    /* A random name need not look like an ID each time, so the pattern alone does not tell. */
    bool is_other = c->row->key == NULL || !call_key_matches(c->row->key, key);
    ARRAY_EACH (row, table->listed) {
        is_other |= row->method == c->row->method && is_same_text(row->key, pattern) &&
                    is_same_text(row->operation, c->row->operation);
    }
    return is_other ? pattern : NULL;
}

/* An enum miss, the number of restarts during a start, whether a second break has found no event,
 * and the key of the call that was hit. */
void case_describe_run(const struct run *run, struct buf *out)
{
    const struct journal *journal = run_journal(run);
    struct call_hit hit = {0};
    bool has_fault = false;
    uint32_t restarts = 0;
    bool broke_once = false;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        broke_once |= is_same_text(journal->s->steps[i].label, SECOND_LABEL) &&
                      journal->steps[i].call.count == 0;
        if (is_same_text(journal->s->steps[i].label, FAULT_LABEL)) {
            has_fault = true;
            hit = journal->steps[i].call;
        }
    }
    for (size_t i = 0; i < journal->instance_count; i++) {
        restarts += journal->instances[i].restarts_during_start;
    }
    const enum miss miss = has_fault && hit.count == 0 ? MISS_CALL : MISS_NONE;
    struct slice keys = slice_str(hit.count > 0 ? hit.main_keys : "");
    buf_add_u8(out, outage_has_missed(journal) ? MISS_OUTAGE : miss);
    buf_add_u32(out, restarts);
    buf_add_u8(out, broke_once);
    buf_add_slice(out, slice_cut(&keys, '\n'));
}

/* Gives the case the worst failure that --known does not accept, or else the first. */
static void take_failure(const struct call_table *table, const struct campaign_run *run,
                         struct call_case *c)
{
    const struct run_summary *sum = run->summary;
    const struct run_failure worst = run_worst_failure(sum);
    const size_t count = sum->rule != NULL ? 1 + sum->further_count + sum->secondary_count : 0;
    for (size_t i = 0; i < count; i++) {
        const struct run_failure *failure = i == 0 ? &worst : &sum->further[i - 1];
        const enum verdict own = i == 0 ? sum->verdict : failure->rule->verdict;
        const bool is_known = known_has(table->campaign->known, run->s, failure);
        const enum verdict verdict = is_known ? VERDICT_PASS : own;
        if (verdict > c->verdict || c->failure == NULL) {
            struct buf identifier = {.mem = table->mem};
            run_identifier(failure->fingerprint, &failure->cause, &identifier);
            c->verdict = verdict;
            c->failure = buf_cstr(&identifier);
            c->reason = text_copy(table->mem, failure->reason != NULL ? failure->reason : "");
        }
    }
}

static enum case_result result_of(const struct call_case *c, bool is_missed)
{
    const bool has_no_result = c->verdict == VERDICT_UNDECIDED || c->verdict == VERDICT_UNFINISHED;
    if (c->verdict != VERDICT_PASS && !has_no_result) {
        return RESULT_FAILED;
    }
    if (is_missed) {
        return RESULT_MISSED;
    }
    if (has_no_result) {
        return RESULT_UNDECIDED;
    }
    return c->failure != NULL ? RESULT_KNOWN : RESULT_OK;
}

void case_add(struct call_case *c, const struct call_case *more)
{
    const uint64_t runs = c->runs + more->runs;
    const uint64_t restarts = MAX(c->restarts, more->restarts);
    const int64_t stale_ns = MAX(c->stale_ns, more->stale_ns);
    const bool broke_once = c->broke_once || more->broke_once;
    const bool is_worse =
        more->result > c->result || (more->result == c->result && more->seed < c->seed);
    if (more->runs > 0 && (c->runs == 0 || is_worse)) {
        *c = *more;
    }
    c->runs = runs;
    c->restarts = restarts;
    c->broke_once = broke_once;
    c->stale_ns = stale_ns;
}

void case_add_run(const struct call_table *table, struct call_case *c,
                  const struct campaign_run *run)
{
    struct reader r = reader_of(run->description); /* empty if the run has crashed its process */
    const bool is_missed =
        read_u8(&r) != MISS_NONE || description_other_hit(table, c, run->description) != NULL;
    const uint64_t restarts = read_u32(&r);
    struct call_case own = *c;
    own.broke_once = read_u8(&r) != 0;
    own.verdict = run->summary->rule != NULL ? VERDICT_PASS : run->summary->verdict;
    own.seed = run->seed;
    own.trace_hash = run->summary->trace_hash;
    own.failure = own.reason = NULL;
    take_failure(table, run, &own);
    own.result = result_of(&own, is_missed);
    own.runs = 1;
    own.restarts = restarts;
    if (c->script == SCRIPT_MEMBER_LAGS && run->outcome != NULL) {
        own.stale_ns = run->outcome->harms[HARM_APP_WATCH_LAG];
    }
    case_add(c, &own);
}

/* Adds the gap of this case to the table, unless an earlier case has the same. */
static void list_gap(struct call_table *table, size_t index)
{
    const struct call_case *first = case_at(table, index);
    const struct call_case *c;
    size_t count = 0;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (is_same_text(c->gap, first->gap)) {
            if (i < index) {
                return;
            }
            count++;
        }
    }
    const char *others = count > 1 ? text_printf(table->mem, " and %zu more", count - 1) : "";
    text_list_add(&table->gaps,
                  text_printf(table->mem, "Case %s%s: %s", first->name, others, first->gap),
                  table->mem);
}

void table_take_gaps(struct call_table *table, const struct campaign_sums *sums)
{
    struct buf goals = {.mem = table->mem};
    struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        struct buf reason = {.mem = table->mem};
        if (c->name != NULL && c->result <= RESULT_KNOWN &&
            sums_gaps(sums, text_printf(table->mem, "%s.%s", table->name, c->name), &reason) !=
                VERDICT_PASS) {
            c->result = RESULT_UNDECIDED;
            c->verdict = VERDICT_UNDECIDED;
            c->gap = buf_cstr(&reason);
        }
    }
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (c->gap != NULL) {
            list_gap(table, i);
        }
    }
    if (sums_missed_goals(sums, table->name, &goals) != VERDICT_PASS) {
        text_list_add(&table->gaps, buf_cstr(&goals), table->mem);
    }
}

const char *case_remark(const struct call_table *table, const struct call_case *c)
{
    if (c->stale_ns == 0) {
        return "";
    }
    return text_printf(table->mem, "; a watch was stale for %s",
                       duration_text(c->stale_ns / SEC_NS * SEC_NS, table->mem));
}

const char *table_totals(const struct call_table *table)
{
    size_t counts[CASE_RESULTS] = {0};
    size_t total = 0;
    struct text_list parts = {0};
    const struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        counts[c->result] += c->name != NULL;
        total += c->name != NULL;
    }
    for (enum case_result result = 0; result < CASE_RESULTS; result++) {
        if (counts[result] > 0) {
            text_list_add(
                &parts,
                text_printf(table->mem, "%zu %s", counts[result], case_result_names[result]),
                table->mem);
        }
    }
    const bool hides_gap =
        table->gaps.count > 0 && counts[RESULT_UNDECIDED] + counts[RESULT_FAILED] == 0;
    return text_printf(table->mem, "%zu case%s: %s%s", total, text_plural(total),
                       text_list_join(parts, ", ", table->mem),
                       hides_gap ? "; undecided, because a part was not tested" : "");
}

bool cases_fail_alike(const struct call_case *a, const struct call_case *b)
{
    return a->failure != NULL && b->failure != NULL && strcmp(a->failure, b->failure) == 0;
}

bool case_has_new_failure(const struct call_table *table, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (cases_fail_alike(case_at(table, i), case_at(table, index))) {
            return false;
        }
    }
    return case_at(table, index)->failure != NULL;
}
