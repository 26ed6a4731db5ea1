#include "responses/known.h"

#include "base/duration.h"
#include "deviation.h"

#define FAILURES_MAX (1 + RESPONSES_FURTHER_MAX)

/* The latest evidence for each bug; NULL: there is none. */
struct evidence {
    const struct bug_match *of[RESPONSES_BUGS_MAX];
};

struct suspects {
    struct mem *mem;
    struct evidence now;
    struct evidence at_failure[FAILURES_MAX];
};

size_t verifier_member(const struct verifier *a, const struct exchange *x)
{
    size_t member = a->facts->member_at(a->facts->data, x->call->route->endpoint);
    /* Behind a proxy, only the header tells the member. */
    const char *name = member == SIZE_MAX ? responses_name(a->facts, x->member, NULL) : NULL;
    const struct incidents *all = a->facts->incidents;
    for (size_t i = 0; name != NULL && all != NULL && i < all->count; i++) {
        if (all->items[i].kind == INCIDENT_PROCESS && strcmp(all->items[i].name, name) == 0) {
            return all->items[i].member;
        }
    }
    return member != SIZE_MAX ? member : NO_MEMBER;
}

unsigned verifier_etcd_minor(const struct verifier *a, const struct exchange *x)
{
    const struct responses_facts *f = a->facts;
    if (f->incidents == NULL) {
        return 0;
    }
    size_t member = f->member_at(f->data, x->call->route->endpoint);
    return etcd_minor(incident_version(f->incidents, member, x->call->sent_ns));
}

const char *verifier_member_name(struct verifier *a, size_t member)
{
    const struct incident *process =
        incident_during(a->facts->incidents, INCIDENT_PROCESS, member, INT64_MIN, INT64_MAX);
    return process != NULL ? process->name : "a member";
}

const char *verifier_seconds(struct verifier *a, int64_t time_ns)
{
    struct buf text = {.mem = a->scratch};
    long long ms = (time_ns - a->facts->zero_ns) / MS_NS;
    buf_add_str(&text, ms < 0 ? "-" : "");
    ms = ms < 0 ? -ms : ms;
    buf_printf(&text, "%lld.%03llds", ms / 1000, ms % 1000);
    return buf_cstr(&text);
}

/* Returns the version that all processes have; NULL if they differ. */
static const char *only_version(const struct incidents *all)
{
    const char *version = NULL;
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].kind != INCIDENT_PROCESS) {
            continue;
        }
        if (version != NULL && strcmp(version, all->items[i].version) != 0) {
            return NULL;
        }
        version = all->items[i].version;
    }
    return version;
}

bool verifier_allows(struct verifier *a, const struct bug *bug, size_t member, int64_t time_ns,
                     const char *evidence, ...)
{
    const struct responses_facts *facts = a->facts;
    const char *version = incident_version(facts->incidents, member, time_ns);
    version = version != NULL ? version : only_version(facts->incidents);
    if (version == NULL) {
        return false;
    }
    size_t number = facts->known_bugs->number(bug);
    bool affected = bug_affects(bug, version);
    if ((affected ? facts->allowed : facts->allowed_anywhere)[number]) {
        return true;
    }
    if (facts->suspects != NULL) {
        struct buf text = {.mem = a->scratch};
        struct bug_match *match = mem_alloc(facts->suspects->mem, sizeof(*match));
        va_list args;
        va_start(args, evidence);
        buf_vprintf(&text, evidence, args);
        va_end(args);
        *match = bug_match_of(bug, version, buf_cstr(&text));
        facts->suspects->now.of[number] = match;
    }
    return false;
}

void suspects_note_failure(struct verifier *a, size_t number)
{
    if (a->facts->suspects != NULL) {
        a->facts->suspects->at_failure[number] = a->facts->suspects->now;
    }
}

/* One check of the calls. */
struct trial {
    const struct call_log *log;
    struct responses_facts facts;
    struct responses_verdict verdict;
    struct suspects suspects;
};

static struct trial *try(const struct call_log *log, struct responses_facts facts, struct mem *mem)
{
    struct trial *t = mem_zalloc(mem, 1, sizeof(*t));
    t->log = log;
    t->facts = facts;
    t->suspects.mem = mem;
    facts.suspects = &t->suspects;
    responses_check(log, &facts, &t->verdict);
    return t;
}

static size_t failure_count(const struct responses_verdict *v)
{
    return v->rule != NULL ? 1 + v->further_count : 0;
}

static struct responses_finding failure_at(const struct responses_verdict *v, size_t number)
{
    if (number == 0) {
        return (struct responses_finding){.rule = v->rule,
                                          .text = v->text,
                                          .objection = &v->objection,
                                          .call = v->call,
                                          .witness = v->witness,
                                          .watch = v->watch};
    }
    const struct responses_further *f = &v->further[number - 1];
    return (struct responses_finding){.rule = f->rule,
                                      .text = f->text,
                                      .objection = &f->objection,
                                      .call = f->call,
                                      .witness = f->witness,
                                      .watch = f->watch};
}

bool responses_find_again(const struct responses_verdict *verdict, struct responses_finding *f)
{
    for (size_t i = 0; i < failure_count(verdict); i++) {
        const struct responses_finding other = failure_at(verdict, i);
        if (other.rule == f->rule && other.call == f->call && other.watch == f->watch) {
            f->objection = other.objection;
            f->witness = other.witness;
            return true;
        }
    }
    return false;
}

static bool has_failure(const struct responses_verdict *v, const struct responses_finding *f)
{
    for (size_t i = 0; i < failure_count(v); i++) {
        const struct responses_finding other = failure_at(v, i);
        if (other.rule == f->rule && other.call == f->call &&
            strcmp(other.objection->what, f->objection->what) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the calls as they were known just before this time, and without the responses to the call
 * `muted`, which may be CALL_NONE. */
static const struct call_log *log_before(const struct call_log *whole, int64_t time_ns,
                                         uint32_t muted, struct mem *mem)
{
    struct call_log *log = mem_zalloc(mem, 1, sizeof(*log));
    log->clients = whole->clients;
    log->now_ns = whole->now_ns;
    log->data = whole->data;
    for (size_t i = 0; i < whole->calls.count; i++) {
        struct call *call = ARRAY_PUSH(mem, log->calls);
        *call = whole->calls.items[i];
        call->first_message = call->last_message = CALL_NONE;
        if (call->sent_ns >= time_ns) {
            call->sent_ns = INT64_MAX;
            call->sent_order = CALL_NONE;
        }
        if (call->end_ns >= time_ns && time_ns != INT64_MAX) {
            call->end = CALL_END_NONE;
            call->end_ns = call->resumed_ns = INT64_MAX;
            call->end_order = CALL_NONE;
            call->answer = NULL;
        }
        if (i == muted && call->end != CALL_END_NONE) {
            call->end = CALL_END_ABANDONED;
            call->answer = NULL;
        }
        if (i == muted) {
            call->paused_ns = call->sent_ns;
            call->resumed_ns = INT64_MAX;
        }
        uint32_t last = call->end_order != CALL_NONE ? call->end_order : call->sent_order;
        log->order = last != CALL_NONE && last > log->order ? last : log->order;
    }
    for (uint32_t i = 0; i < whole->messages.count && whole->messages.items[i].at_ns < time_ns;
         i++) {
        struct call_message m = whole->messages.items[i];
        struct call *call = &log->calls.items[m.call];
        if (m.call != muted || !m.received) {
            *(call->last_message != CALL_NONE ? &log->messages.items[call->last_message].next
                                              : &call->first_message) = i;
            call->last_message = i;
        }
        m.next = CALL_NONE;
        *ARRAY_PUSH(mem, log->messages) = m;
        log->order = m.order > log->order ? m.order : log->order;
    }
    return log;
}

const struct call_log *responses_log_before(const struct call_log *whole, int64_t time_ns,
                                            struct mem *mem)
{
    return log_before(whole, time_ns, CALL_NONE, mem);
}

const struct call_log *responses_without_response(const struct call_log *whole, uint32_t index,
                                                  struct mem *mem)
{
    return log_before(whole, INT64_MAX, index, mem);
}

/* True if members with different keys or revisions can break the rule. */
static bool follows_from_split(const struct rule *rule)
{
    static const char *const groups[] = {
        "linearizability", "serializable-reads", "durability", "client", "watch", "lease", "lock"};
    for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]); i++) {
        if (slice_eq_str(rule_parts(rule).group, groups[i])) {
            return true;
        }
    }
    return rule == rule_at(RULE_WRONG_HASH);
}

/* Looks for a bug that explains a failure of the trial: with `affected` one that the member has,
 * otherwise one that it should not have. Returns the trial with that bug allowed, or NULL. */
static struct trial *explain(const struct trial *t, size_t number, bool affected, struct mem *mem,
                             struct responses_finding *f)
{
    const struct responses_split *split = t->facts.split;
    *f = failure_at(&t->verdict, number);
    f->log = t->log;
    f->facts = &t->facts;
    if (split != NULL && (split->match.bug != NULL) == affected && follows_from_split(f->rule)) {
        struct responses_facts facts = t->facts;
        facts.split = NULL;
        struct trial *next = try(responses_log_before(t->log, split->from_ns, mem), facts, mem);
        if (!has_failure(&next->verdict, f)) {
            f->match = split->match;
            return next;
        }
    }
    /* A bug after which the call still fails, in other words, is only the second choice. */
    struct trial *best = NULL;
    for (size_t bug = 0; bug < RESPONSES_BUGS_MAX; bug++) {
        const struct bug_match *match = t->suspects.at_failure[number].of[bug];
        if (match == NULL || (match->bug != NULL) != affected) {
            continue;
        }
        struct responses_facts facts = t->facts;
        (affected ? facts.allowed : facts.allowed_anywhere)[bug] = true;
        struct trial *next = try(t->log, facts, mem);
        if (has_failure(&next->verdict, f)) {
            continue;
        }
        struct responses_finding again = *f;
        if (!responses_find_again(&next->verdict, &again)) {
            f->match = *match;
            return next;
        }
        if (best == NULL) {
            f->match = *match;
            best = next;
        }
    }
    return best;
}

void responses_explain(const struct call_log *log, const struct responses_facts *facts,
                       struct mem *mem, struct responses_findings *out)
{
    ARRAY(struct responses_finding) known = {0};
    const struct trial *strict = try(log, *facts, mem);
    const struct trial *t = strict;
    struct responses_finding f;
    for (size_t i = 0; i < failure_count(&t->verdict);) {
        const struct trial *next = explain(t, i, true, mem, &f);
        if (next != NULL) {
            *ARRAY_PUSH(mem, known) = f;
        }
        t = next != NULL ? next : t;
        i = next != NULL ? 0 : i + 1;
    }
    const struct trial *first = t->verdict.rule != NULL ? t : strict;
    *out = (struct responses_findings){.verdict = &t->verdict, .first = &first->verdict};
    for (size_t i = 0; i < failure_count(&t->verdict); i++) {
        (void)explain(t, i, false, mem, ARRAY_PUSH(mem, out->list));
        *out->list.items[i].match.undecided = '\0';
    }
    for (size_t i = 0; i < known.count; i++) {
        *ARRAY_PUSH(mem, out->list) = known.items[i];
    }
}
