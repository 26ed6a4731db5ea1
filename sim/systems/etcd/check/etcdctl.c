/* Checks etcdctl and its client library. The calls on its connections are part of the history, so
 * the model has checked what the servers did. Here each command is compared with its calls. */
#include "etcdctl.h"
#include "base/text.h"
#include "journal/call_parts.h"
#include "journal/exit_output.h"
#include "responses/responses.h"
#include "scenario/target.h"

/* The client waits for its first renewal for --dial-timeout plus a second. */
#define FIRST_RENEWAL_NS ((ETCDCTL_TIMEOUT_S + 1) * SEC_NS)

void conclude(struct etcdctl_check *j, enum rule_name rule, const char *place,
              const struct call *call, const char *mistake)
{
    const struct etcdctl_command *c = j->c;
    if (mistake == NULL) {
        rule_held(j->journal, rule);
    } else if (!journal_has_failure(j->journal, rule_at(rule), place)) {
        const char *text = text_printf(j->journal->mem, "%s: `%s` from %ss %s", c->client->name,
                                       c->line, failure_time(j->journal, c->started_ns), mistake);
        const char *tail = text_copy_slice(
            j->journal->mem,
            c->panic != NULL ? slice_str(c->panic) : last_lines_of(buf_slice(&c->messages), 3));
        size_t before = j->journal->failures.count;
        rule_broken(j->journal, rule,
                    (struct breach){.details = text,
                                    .place = place,
                                    .instance = c->client->name,
                                    .origin.from_ns = c->started_ns,
                                    .tail = *tail != '\0' ? tail : NULL,
                                    .call = j->log == &j->journal->calls ? call : NULL});
        if (j->journal->failures.count > before) {
            struct failure *f = &j->journal->failures.items[before];
            f->match = etcd_claim(j->journal, &(struct symptom){SYMPTOM_ETCDCTL, .failure = f,
                                                                .command = c, .text = mistake});
        }
    }
}

/* Streams ---------------------------------------------------------------------------------------*/

/* Returns the message if the command has to print it; otherwise NULL. */
static const void *printable(struct etcdctl_check *j, const struct call_message *m)
{
    void *response = m->received ? call_message_unpack(j->log, m, j->mem) : NULL;
    if (response == NULL || j->c->kind != COMMAND_WATCH) {
        const Etcdserverpb__LeaseKeepAliveResponse *renewal = response;
        return renewal != NULL && renewal->ttl > 0 ? response : NULL;
    }
    Etcdserverpb__WatchResponse *watched = response;
    watched->watch_id = 0;
    return watched->n_events > 0 ? watched : NULL;
}

/* Removes the first lines of a watch's JSON if they have no events, such as its cancellation. */
static void skip_lines_without_events(const struct etcdctl_check *j, struct slice *printed)
{
    for (struct slice rest = *printed;
         rest.len > 0 && j->c->kind == COMMAND_WATCH && j->c->format == OUTPUT_JSON;
         *printed = rest) {
        if (text_find(slice_cut(&rest, '\n'), "\"kv\"") >= 0) {
            return;
        }
    }
}

static void check_printed_messages(struct etcdctl_check *j)
{
    const struct etcdctl_command *c = j->c;
    struct slice printed = buf_slice(&c->printed);
    EACH_CALL (call, j) {
        for (const struct call_message *m = NULL; (m = next_message(j, call, m)) != NULL;) {
            const void *response = printable(j, m);
            skip_lines_without_events(j, &printed);
            if (response == NULL || (printed.len == 0 && (c->disturbed || m->at_ns > c->due_ns))) {
                continue;
            }
            const char *mistake = printed_difference(j, &printed, response);
            conclude(j, RULE_ETCDCTL_OUTPUT, c->name, call, mistake);
            if (mistake != NULL) {
                return;
            }
        }
    }
    skip_lines_without_events(j, &printed);
    conclude(j, RULE_ETCDCTL_OUTPUT, c->name, NULL,
             printed.len > 0 ? "has printed more than it has received" : NULL);
}

static void check_resumption(struct etcdctl_check *j, const struct call *call,
                             struct watched_span before, struct watched_span span)
{
    int64_t missed = known_change(j->log, j->c->key, before.through + 1, span.first - 1);
    /* An event from before the start of its stream is the server's error. */
    bool is_old = span.first_event >= span.first &&
                  (span.first_event <= before.last_event || span.first_event < before.first);
    const char *mistake = NULL;
    if (missed != 0 || is_old) {
        mistake = text_printf(j->journal->mem,
                              "needed revision %lld next, and has resumed at %lld\nit has %s the "
                              "event of revision %lld",
                              (long long)before.through + 1, (long long)span.first,
                              missed != 0 ? "missed" : "received",
                              (long long)(missed != 0 ? missed : span.first_event));
    }
    if (missed == 0 && is_old && before.from_now && before.last_event == 0 &&
        span.first == before.first - 1) {
        conclude(j, RULE_ETCDCTL_WATCH, "event-of-creation", call, mistake);
        return;
    }
    const char *old = span.first_event < before.first ? "early-event" : "repeated-event";
    conclude(j, RULE_ETCDCTL_WATCH, missed != 0 ? "missed-event" : old, call, mistake);
}

static void check_watch(struct etcdctl_check *j)
{
    const struct etcdctl_command *c = j->c;
    struct watched_span all = {0};
    EACH_CALL (call, j) {
        const struct watched_span span = watched_span_of(j->log, call);
        if (all.created && span.created) {
            check_resumption(j, call, all, span);
        }
        all.first = all.created ? all.first : span.first;
        all.from_now = all.created ? all.from_now : span.from_now;
        all.canceled = span.canceled;
        all.created = all.created || span.created;
        all.through = MAX(all.through, span.through);
        all.last_event = MAX(all.last_event, span.last_event);
    }
    if (all.created && !c->signaled) {
        bool has_reason = all.canceled || text_find(buf_slice(&c->messages), "etcdserver: ") >= 0;
        conclude(j, RULE_ETCDCTL_WATCH, "gave-up", NULL,
                 has_reason ? NULL : "has exited without an error of the server");
    }
}

/* The client renews after a third of the TTL, and counts the TTL from each response. It may give
 * the lease up once a response is late, whatever it receives afterwards. */
static void check_renewals(struct etcdctl_check *j)
{
    const struct etcdctl_command *c = j->c;
    int64_t expiry_ns = 0;
    EACH_CALL (call, j) {
        for (const struct call_message *m = NULL;
             call->method == METHOD_LEASE_KEEP_ALIVE && (m = next_message(j, call, m)) != NULL;) {
            const Etcdserverpb__LeaseKeepAliveResponse *r =
                m->received ? call_message_unpack(j->log, m, j->mem) : NULL;
            int64_t deadline_ns = expiry_ns != 0 ? expiry_ns : c->started_ns + FIRST_RENEWAL_NS;
            if (r != NULL && (r->ttl <= 0 || m->at_ns >= deadline_ns)) {
                return;
            }
            if (r == NULL || r->ttl > INT32_MAX) {
                continue;
            }
            const struct call_message *next = next_message(j, call, m);
            int64_t idle_until_ns = next != NULL ? next->at_ns : MIN(call->end_ns, c->ended_ns);
            expiry_ns = m->at_ns + r->ttl * SEC_NS;
            conclude(j, RULE_ETCDCTL_LEASE, "idle", call,
                     idle_until_ns > expiry_ns ? "has not renewed its lease within the TTL" : NULL);
        }
    }
    if (expiry_ns != 0 && text_find(buf_slice(&c->messages), "session expired") < 0 &&
        c->kind != COMMAND_KEEP_ALIVE) {
        return;
    }
    if (expiry_ns != 0 && !c->signaled && c->printed.len > 0) {
        conclude(j, RULE_ETCDCTL_LEASE, "gave-up", NULL,
                 c->ended_ns < expiry_ns ? "has given up its lease before the TTL was over" : NULL);
    }
}

/* Locks and elections ---------------------------------------------------------------------------*/

/* A transaction creates the key. A lock deletes it with DeleteRange, a leader with a transaction.
 */
static void read_claim_call(struct etcdctl_check *j, const struct call *call, struct claim *claim)
{
    const Etcdserverpb__TxnResponse *txn =
        call->method == METHOD_TXN ? call_response(call, j->mem) : NULL;
    const Etcdserverpb__DeleteRangeResponse *deletion =
        call->method == METHOD_DELETE_RANGE ? call_response(call, j->mem) : NULL;
    if (txn != NULL && txn->succeeded && txn->header != NULL) {
        claim->last_seen = txn->header->revision - (claim->created != 0);
        claim->created = claim->created != 0 ? claim->created : txn->header->revision;
    } else if (deletion != NULL && deletion->deleted > 0 && deletion->header != NULL) {
        claim->last_seen = deletion->header->revision - 1;
    }
}

static void read_claim(struct etcdctl_check *j)
{
    struct claim claim = {.command = j->c};
    struct slice printed = buf_slice(&j->c->printed);
    const struct call *read = NULL;
    bool renews = false;
    EACH_CALL (call, j) {
        renews = renews || call->method == METHOD_LEASE_KEEP_ALIVE;
        read_claim_call(j, call, &claim);
        read = call->method == METHOD_RANGE && call->end == CALL_END_OK ? call : read;
    }
    const Etcdserverpb__RangeResponse *own = read != NULL ? call_response(read, j->mem) : NULL;
    if (printed.len > 0) {
        conclude(j, RULE_ETCDCTL_OUTPUT, j->c->name, read,
                 own != NULL ? printed_difference(j, &printed, own)
                             : "has succeeded without a response");
        claim.held =
            own != NULL && own->header != NULL && own->n_kvs > 0 ? own->header->revision : 0;
        claim.last_seen = MAX(claim.last_seen, claim.held);
    }
    /* A session sends its first renewal together with the transaction. */
    if (j->c->printed.len > 0 && !j->c->disturbed &&
        j->c->ended_ns - j->c->started_ns >= START_NS) {
        conclude(j, RULE_ETCDCTL_LEASE, "never", NULL,
                 renews ? NULL : "has never renewed its lease");
    }
    *ARRAY_PUSH(j->mem, j->claims) = claim;
}

static void check_exclusion(struct etcdctl_check *j, const struct claim *holder)
{
    j->c = holder->command;
    ARRAY_EACH (other, j->claims) {
        if (other->created == 0 || other->created >= holder->created ||
            other->command->client->log != j->c->client->log ||
            strcmp(other->command->key, j->c->key) != 0) {
            continue;
        }
        conclude(j, RULE_ETCDCTL_LOCK, j->c->name, NULL,
                 other->last_seen < holder->held
                     ? NULL
                     : text_printf(j->journal->mem,
                                   "has succeeded at revision %lld\nthe key of %s is older, and "
                                   "existed from revision %lld to at least %lld",
                                   (long long)holder->held, other->command->client->name,
                                   (long long)other->created, (long long)other->last_seen));
    }
}

static void check_mirror(struct etcdctl_check *j)
{
    struct buf received = {.mem = j->mem};
    struct buf written = {.mem = j->mem};
    const char *mistake = NULL;
    mirror_add_received(j->c, &received);
    mirror_add_written(j->c, &written);
    struct slice source = buf_slice(&received);
    for (struct slice rest = buf_slice(&written); rest.len > 0 && mistake == NULL;) {
        struct slice wanted = slice_cut(&source, '\n');
        struct slice change = slice_cut(&rest, '\n');
        if (!slice_eq(change, wanted)) {
            mistake = text_printf(
                j->journal->mem,
                "has written another change than the next one\nreceived: %s\nwritten: %s",
                shown_line(j, wanted), shown_line(j, change));
        }
    }
    conclude(j, RULE_ETCDCTL_OUTPUT, j->c->name, NULL, mistake);
}

static bool mentions(const char *text, const char *part)
{
    return strstr(text, part) != NULL;
}

static void report_crash(struct etcdctl_check *j)
{
    const struct etcdctl_command *c = j->c;
    struct buf place = {.mem = j->mem};
    buf_add_str(&place, "crash");
    struct slice cause = last_words_cause(slice_str(c->panic), &place);
    const char *mistake = text_printf(j->journal->mem, "has crashed\n%s", shown_line(j, cause));

    if (c->has_single_quotes && mentions(c->panic, "command.argify")) {
        conclude(j, RULE_ETCDCTL_OUTPUT, "single-quotes", NULL, mistake);
    } else if ((c->method == METHOD_ALARM || c->method == METHOD_MEMBER_LIST) &&
               mentions(c->panic, "(*fieldsPrinter).hdr")) {
        conclude(j, RULE_ETCDCTL_OUTPUT, "missing-header", NULL, mistake);

    } else {
        conclude(j, RULE_ETCDCTL_OUTPUT, buf_cstr(&place), NULL, mistake);
    }
}

static void check_command(struct etcdctl_check *j)
{
    enum etcdctl_kind kind = j->c->kind;
    j->log = j->c->client->log;
    if (j->c->panic != NULL) {
        report_crash(j);
        return;
    }
    if (!check_etcdctl_request(j)) {
        return;
    }
    if (j->c->has_password) {
        check_logins(j);
    }
    if (kind <= COMMAND_INSPECT) {
        check_short_command(j);
    } else if (kind == COMMAND_CLAIM) {
        read_claim(j);
    } else if (kind == COMMAND_MIRROR) {
        check_mirror(j);
    } else {
        check_printed_messages(j);
    }
    if (kind == COMMAND_WATCH && rule_applies(j->journal, RULE_ETCDCTL_WATCH)) {
        check_watch(j);
    }
    if ((kind == COMMAND_KEEP_ALIVE || kind == COMMAND_CLAIM) && !j->c->disturbed) {
        check_renewals(j);
    }
}

void check_etcdctl(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    if (journal->etcdctl_commands.count == 0) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct etcdctl_check j = {.journal = journal, .mem = mem_pool_mem(pool)};
    for (size_t i = 0; i < journal->etcdctl_commands.count; i++) {
        j.c = journal->etcdctl_commands.items[i];
        if (j.c->ended_ns != INT64_MAX) {
            check_command(&j);
        }
    }
    ARRAY_EACH (claim, j.claims) {
        if (claim->held != 0 && rule_applies(journal, RULE_ETCDCTL_LOCK)) {
            check_exclusion(&j, claim);
        }
    }
    mem_pool_free(pool);
}
