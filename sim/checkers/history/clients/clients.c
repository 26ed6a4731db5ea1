#include "clients/clients.h"

#include "base/fmt.h"
#include "calls.h"
#include "rules/table.h"

/* Returns the lowest revision that an answer shows to be made by a request of the history. */
static revision_t lowest_revision(const struct history_op *op)
{
    bool writes = op->kind == HISTORY_PUT || (op->kind == HISTORY_DELETE && op->count > 0);
    revision_t lowest = op->revision + !writes;
    for (size_t i = 0; op->kvs != NULL && i < op->count; i++) {
        const struct history_kv *kv = &op->kvs[i];
        lowest =
            kv->create_revision > 0 && kv->create_revision < lowest ? kv->create_revision : lowest;
        lowest = kv->mod_revision > 0 && kv->mod_revision < lowest ? kv->mod_revision : lowest;
    }
    return lowest;
}

/* Counts the requests, and sets v->first_revision. */
static void survey(const struct history *h, struct clients_verdict *v)
{
    revision_t first = INT64_MAX;
    revision_t unseen = 0;
    v->has_revisions = true;
    for (size_t i = 0; i < history_count(h); i++) {
        const struct history_op *op = history_at(h, i);
        v->answered += op->outcome == HISTORY_OK;
        v->unknown += op->outcome == HISTORY_UNKNOWN;
        v->has_revisions = v->has_revisions && op_has_revisions(op);
        if (op->revision > 0) {
            first = lowest_revision(op) < first ? lowest_revision(op) : first;
        } else {
            unseen += op->kind != HISTORY_RANGE && op->outcome != HISTORY_REFUSED;
        }
    }
    v->first_revision = first == INT64_MAX ? 0 : first > 2 + unseen ? first : 2;
}

static void violate(struct clients_verdict *v, struct slice checker, struct slice rule)
{
    v->result = HISTORY_VIOLATED;
    fmt(v->checker, sizeof(v->checker), "%.*s", (int)checker.len, (const char *)checker.ptr);
    fmt(v->rule, sizeof(v->rule), "%.*s", (int)rule.len, (const char *)rule.ptr);
}

static void tell_broken_rule(const struct history *h, const struct calls_verdict *by,
                             struct clients_verdict *v)
{
    static const char *const alone[] = {
        "\na second check that ignores revisions finds no violation",
        "\na second check that ignores revisions confirms it",
        "\na second check that ignores revisions was inconclusive"};
    const struct rule_parts parts = rule_parts(by->answers.rule);
    const uint32_t shown[] = {by->answers.call, by->answers.witness};
    struct mem_pool *pool = mem_pool_new(UINT64_MAX / 2, -1);
    struct buf text = {.mem = mem_pool_mem(pool)};
    violate(v, parts.group, parts.name);
    buf_add_str(&text, by->answers.objection.what);
    if (by->hidden > 0) {
        buf_printf(&text, " (add %lld to these revisions)", (long long)by->hidden);
    }
    for (size_t i = 0; i < 2 && shown[i] != CALL_NONE && (i == 0 || shown[1] != shown[0]); i++) {
        history_write_op(&text, history_at(h, shown[i]));
        v->shown[v->shown_count++] = shown[i];
    }
    fmt(v->text, sizeof(v->text), "%s%s", buf_cstr(&text),
        strcmp(v->checker, "linearizability") == 0 ? alone[v->box.result] : "");
    mem_pool_free(pool);
}

/* Returns the result of the method by revisions. Of a history that has only some of them, just the
 * serializable reads are checked by it, which the values cannot do. */
static enum history_result check_revisions(const struct history *h, struct clients_verdict *v)
{
    struct calls_verdict by;
    if (v->first_revision == 0) {
        return HISTORY_UNDECIDED;
    }
    calls_check(h, v->first_revision, &by);
    const struct rule *rule = by.answers.rule;
    if (rule != NULL && (v->has_revisions || rule == rule_at(RULE_BACKWARDS) ||
                         rule == rule_at(RULE_FUTURE_READ) || rule == rule_at(RULE_TWICE))) {
        tell_broken_rule(h, &by, v);
        return HISTORY_VIOLATED;
    }
    return v->has_revisions && by.answers.skipped[RESPONSES_REVISIONS] == NULL
               ? HISTORY_LINEARIZABLE
               : HISTORY_UNDECIDED;
}

void clients_check(const struct history *h, const struct value_search_limits *limits,
                   struct clients_verdict *v)
{
    static const char *const by_revisions[] = {"passed", "FAILED", "inconclusive"};
    static const char *const by_values[] = {"passed", "FAILED", "inconclusive"};
    *v = (struct clients_verdict){.result = HISTORY_LINEARIZABLE};
    survey(h, v);
    value_search_check(h, limits, &v->box);
    enum history_result result = check_revisions(h, v);
    fmt(v->methods, sizeof(v->methods), "revision check %s, value check %s",
        v->has_revisions || result == HISTORY_VIOLATED ? by_revisions[result] : "skipped",
        by_values[v->box.result]);
    if (result == HISTORY_VIOLATED) {
        return;
    }
    if (v->answered == 0) {
        v->result = HISTORY_UNDECIDED;
        fmt(v->text, sizeof(v->text), "no request got a response");
    } else if (v->box.result == VALUE_SEARCH_REJECTS) {
        violate(v, slice_str("linearizability"), slice_str("no-order"));
        memcpy(v->shown, v->box.shown, sizeof(v->shown));
        v->shown_count = v->box.shown_count;
        fmt(v->text, sizeof(v->text), "%s", v->box.text);
    } else if (v->box.result == VALUE_SEARCH_UNDECIDED &&
               (result == HISTORY_UNDECIDED || v->first_revision > 2)) {
        v->result = HISTORY_UNDECIDED;
        fmt(v->text, sizeof(v->text), "%s", v->box.text);
    }
}
