/* A session is one attempt of the audit's client at one member. */
#include "base/assert.h"
#include "base/text.h"
#include "base/url.h"
#include "impl.h"
#include "journal/incident.h"

#define FIRST_RETRY_NS (100 * MS_NS)

struct session {
    struct observer observer;
    struct auditing *auditing;
    enum audit_part part;
    size_t member;
    struct task *task;
    struct call_client *client;
    struct member_state *state; /* NULL unless the part reads the state */
    bool ended;
    bool limited;
    const struct client_method *failed_method;
    const char *error; /* NULL: it has not failed */
};

bool auditing_goes_on(const struct auditing *a)
{
    return journal_goes_on(a->journal) && a->cluster->platform->trouble == NULL &&
           a->healing.stage != SETTLE_EXEMPTED;
}

static void advance(struct auditing *a, int64_t until_ns)
{
    a->journal->stopping = false;
    phase_advance(a->host, until_ns);
}

void auditing_wait(struct auditing *a, int64_t wait_ns)
{
    int64_t until_ns = journal_now(a->journal) + wait_ns;
    while (auditing_goes_on(a) && journal_now(a->journal) < until_ns) {
        advance(a, until_ns);
    }
}

uint64_t auditing_required(const struct auditing *a)
{
    uint64_t voters = 0;
    EACH_MEMBER (i, a->healing.set & ~a->stalled) {
        voters |= config_votes(&a->journal->newest, a->journal->members[i].id) ? bit(i) : 0;
    }
    return auditing_goes_on(a) ? voters : 0;
}

static void take_note(struct session *s, const struct audit_note *note)
{
    struct journal *journal = s->auditing->journal;
    switch (note->kind) {
    case AUDIT_NOTE_RESPONSE:
        if (s->state != NULL) {
            member_state_add_response(s->state, note->method, note->request, note->response);
        } else if (note->method == &client_lease_grant && s->part == AUDIT_RPCS) {
            const Etcdserverpb__LeaseGrantResponse *lease = note->response;
            map_put(&s->auditing->lasting_leases, (uint64_t)lease->id, s);
        }
        return;
    case AUDIT_NOTE_METRICS:
        s->auditing->metrics[s->member] = text_copy_slice(journal->mem, note->text);
        return;
    case AUDIT_NOTE_LIMITED: s->limited = true; return;
    case AUDIT_NOTE_FAILED:
        s->failed_method = note->method;
        s->error = text_copy_slice(journal->mem, note->text);
        break;
    case AUDIT_NOTE_DONE: break;
    }
    s->ended = true;
    journal->stopping = true;
}

/* The journal reaches failure pages and results files, so it gets nothing of a user's backup. */
static bool is_logged(const struct scenario *s, const struct client_method *method)
{
    if (method == &client_snapshot) {
        return !s->data.given;
    }
    if (method == &client_range || method == &client_watch) {
        return !s->data.readable;
    }
    return method != &audit_downgrade;
}

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct session *s = container_of(observer, struct session, observer);
    if (event->kind == CLIENT_NOTE) {
        take_note(s, event->note);
    } else if (is_logged(s->auditing->journal->s, event->method)) {
        s->client->observer.call(&s->client->observer, event);
    }
}

/* Returns the first URL of the flags that serve /metrics, if another machine can reach it. */
static const char *metrics_url(const struct auditing *a, const struct member_view *view)
{
    const struct member_spec *m = view->spec;
    const char *const *flags = a->inspector->metrics_flags;
    for (size_t i = 0; i < COUNT(a->inspector->metrics_flags) && flags[i] != NULL; i++) {
        const char *value = member_view_flag(view, a->cluster->flags, flags[i]);
        struct slice urls = slice_str(value != NULL ? value : "");
        struct url url;
        if (url_parse(slice_cut(&urls, ','), &url) == 0 && !url.secure &&
            (strcmp(url.host, "0.0.0.0") == 0 || strcmp(url.host, m->host) == 0)) {
            return text_printf(a->journal->mem, "http://%s:%d", m->host, url.port);
        }
    }
    return m->client_url;
}

static struct session *start_session(struct auditing *a, enum audit_part part, size_t member)
{
    struct journal *journal = a->journal;
    const struct member_view *m = &journal->members[member];
    const char *name = text_printf(journal->mem, "audit-%zu", ++a->sessions);
    struct session *s = mem_zalloc(a->mem, 1, sizeof(*s));
    s->auditing = a;
    s->part = part;
    s->member = member;
    s->task = task_new(a->host->timeline->client_host, name);
    s->client = call_log_client(&journal->calls, name, SOURCE_AUDIT);
    s->observer = (struct observer){.event = s->client->observer.event, .call = on_call};
    if (part == AUDIT_READ) {
        s->state = member_state_new(a->mem);
        part = config_votes(&journal->newest, m->id) ? AUDIT_READ : AUDIT_READ_LEARNER;
    }
    /* A member that may still have a fault is not worth the whole timeout. */
    bool is_required = (auditing_required(a) & bit(member)) != 0;
    int64_t timeout_ns = is_required ? a->timeout_ns : a->timeout_ns / 5;
    const char *args[] = {
        "audit",
        text_printf(journal->mem, "--name=%s", name),
        text_printf(journal->mem, "--part=%d", (int)part),
        text_printf(journal->mem, "--endpoints=%s",
                    part == AUDIT_METRICS ? metrics_url(a, m) : m->spec->client_url),
        text_printf(journal->mem, "--timeout-ns=%lld", (long long)timeout_ns),
        text_printf(journal->mem, "--commit-ns=%lld", (long long)a->commit_ns),
        text_printf(journal->mem, "--beside-3-4=%d", incidents_mix_3_4(journal->incidents)),
        text_printf(journal->mem, "--password=%s",
                    a->password != NULL && part != AUDIT_READ_LEARNER ? a->password : "")};
    const struct task_start start = {.program = &audit_program,
                                     .args = args,
                                     .arg_count = COUNT(args),
                                     .observer = &s->observer};
    bool started = task_start(s->task, &start);
    ASSERT(started);
    return s;
}

static const struct call *failed_call(const struct session *s)
{
    const struct call_log *log = s->client->log;
    for (size_t i = log->calls.count; i-- > s->client->calls_before;) {
        const struct call *call = &log->calls.items[i];
        /* A call is not sent while its client waits for the login. */
        bool is_login = call->method == METHOD_AUTHENTICATE && call->end == CALL_END_NONE &&
                        call->sent_ns != INT64_MAX;
        if (call->route->client == s->client &&
            (call_methods[call->method] == s->failed_method || is_login)) {
            return call;
        }
    }
    return NULL;
}

static const char *failed_rpc(const struct session *s)
{
    const struct call *call = failed_call(s);
    const struct client_method *method =
        call != NULL ? call_methods[call->method] : s->failed_method;
    return method != NULL ? strrchr(method->path, '/') + 1 : "metrics";
}

/* `s` is the last attempt. A call of the first one may have blocked the member. */
static void report_stall(struct auditing *a, const struct session *first, const struct session *s,
                         int64_t since_ns)
{
    struct journal *journal = a->journal;
    const struct call *call = failed_call(s);
    const char *rpc = failed_rpc(s);
    const char *details = NULL;
    bool is_first = a->stalled == 0;
    a->stalled |= bit(s->member);
    if (journal->s->unbounded && a->host->timeline->beyond_budget) {
        return; /* as in the settle phase: the faults may have destroyed the last copy of an entry
                 */
    }
    if (is_first) {
        sample_stacks(a, UINT64_MAX);
    }
    const char *what = text_printf(
        journal->mem, "%s at %s still fails after %llds without faults: %s", rpc,
        name_of(a, s->member), (long long)((journal_now(journal) - since_ns) / SEC_NS), s->error);
    if (strcmp(failed_rpc(first), rpc) != 0) {
        details = text_printf(journal->mem, "the first call that failed was %s: %s",
                              failed_rpc(first), first->error);
    }
    rule_broken(journal, RULE_AUDIT_RESPONDS,
                (struct breach){.what = what,
                                .details = details,
                                .place = rpc,
                                .members = bit(s->member),
                                .call = call});
}

static void take_result(struct auditing *a, struct session *s)
{
    if (s->state != NULL) {
        member_state_finish(s->state);
        s->state->read_ns = journal_now(a->journal);
        a->served[s->member] = s->state->covered != 0 ? s->state : NULL;
    }
    a->limited |= s->limited ? bit(s->member) : 0;
    if (s->limited) {
        rule_exempted(a->journal, RULE_AUDIT_RESPONDS, EXEMPTION_REFUSED_AUDIT);
    } else if (s->part == AUDIT_READ && incidents_mix_3_4(a->journal->incidents)) {
        rule_exempted(a->journal, RULE_AUDIT_RESPONDS, EXEMPTION_BESIDE_3_4);
    } else if ((auditing_required(a) & bit(s->member)) != 0) {
        rule_held(a->journal, RULE_AUDIT_RESPONDS);
    }
}

uint64_t auditing_run(struct auditing *a, enum audit_part part, uint64_t members)
{
    int64_t began_ns = journal_now(a->journal);
    int64_t deadline_ns = began_ns + TIMEOUTS_PER_PART * a->timeout_ns;
    uint64_t completed = 0;
    const struct session *firsts[SCENARIO_MEMBERS_MAX] = {NULL};
    for (int64_t pause_ns = FIRST_RETRY_NS; members != 0 && auditing_goes_on(a);
         pause_ns = MIN(2 * pause_ns, a->timeout_ns / 4)) {
        struct session *sessions[SCENARIO_MEMBERS_MAX];
        uint64_t again = 0;
        EACH_MEMBER (i, members) {
            sessions[i] = start_session(a, part, i);
        }
        EACH_MEMBER (i, members) {
            struct session *s = sessions[i];
            firsts[i] = firsts[i] != NULL ? firsts[i] : s;
            while (!s->ended && auditing_goes_on(a)) {
                advance(a, journal_now(a->journal) + a->timeout_ns);
            }
            if (s->ended && s->error == NULL) {
                take_result(a, s);
                completed |= s->limited ? 0 : bit(i);
            } else if (journal_now(a->journal) < deadline_ns) {
                again |= bit(i);
            } else if ((auditing_required(a) & bit(i)) != 0) {
                report_stall(a, firsts[i], s, began_ns);
            }
            task_signal(s->task, SIGNAL_KILL);
        }
        if ((again & auditing_required(a)) != 0) {
            (void)settle_look(&a->healing); /* a late effect of a fault may have ended a member */
            auditing_wait(a, pause_ns);
        }
        members = again & auditing_required(a);
    }
    return completed;
}

void auditing_await_members(struct auditing *a)
{
    int64_t deadline_ns = journal_now(a->journal) + a->timeout_ns;
    while (auditing_goes_on(a) && settle_look(&a->healing) &&
           journal_now(a->journal) < deadline_ns) {
        bool ready = journal_leader(a->journal) != SIZE_MAX;
        EACH_MEMBER (i, auditing_required(a)) {
            ready = ready && a->journal->members[i].published;
        }
        if (ready) {
            return;
        }
        auditing_wait(a, FIRST_RETRY_NS);
    }
}
