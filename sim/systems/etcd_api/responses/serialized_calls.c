/* Each line is a word, six numbers, and two byte strings in hexadecimal. The calls are stored as
 * the events that made them, so the log is built in the usual way. Their first numbers are the time
 * and the index of the call. In a byte string, "78*900." stands for 900 times the byte 78. */
#include "responses/serialized_calls.h"
#include "responses/minimal_history.h"

#include "base/fmt.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/text.h"
#include "journal/incident.h"

#define NUMBERS   6
#define RUN_MIN   16        /* equal bytes that are written with their number */
#define BYTES_MAX (1 << 30) /* of a byte string */

struct line {
    int64_t n[NUMBERS];
    struct slice first;
    struct slice second;
};

static struct slice text_of(const char *text)
{
    return slice_str(text != NULL ? text : "");
}

static void add_hex(struct buf *out, struct slice bytes)
{
    buf_add_u8(out, ' ');
    for (size_t i = 0; i < bytes.len;) {
        size_t run = 1;
        while (i + run < bytes.len && bytes.ptr[i + run] == bytes.ptr[i]) {
            run++;
        }
        buf_add_u8(out, (uint8_t) "0123456789abcdef"[bytes.ptr[i] >> 4]);
        buf_add_u8(out, (uint8_t) "0123456789abcdef"[bytes.ptr[i] & 15]);
        if (run >= RUN_MIN) {
            buf_printf(out, "*%zu.", run);
        }
        i += run >= RUN_MIN ? run : 1;
    }
}

static void add_line(struct buf *out, const char *word, struct line line)
{
    buf_printf(out, "%s %lld %lld %lld %lld %lld %lld", word, (long long)line.n[0],
               (long long)line.n[1], (long long)line.n[2], (long long)line.n[3],
               (long long)line.n[4], (long long)line.n[5]);
    add_hex(out, line.first);
    add_hex(out, line.second);
    buf_add_u8(out, '\n');
}

static const char *const incident_names[] = {
#define X(NAME, name, ...) name,
    INCIDENTS(X)
#undef X
};

/* The parts of a byte string are separated by newlines. */
static void add_evidence(const struct responses_facts *f, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    for (size_t i = 0; f->incidents != NULL && i < f->incidents->count; i++) {
        const struct incident *it = &f->incidents->items[i];
        buf_clear(&text);
        buf_printf(&text, "%s\n%s", incident_names[it->kind], it->name);
        add_line(out, "incident",
                 (struct line){{it->from_ns, it->to_ns, (int64_t)it->member, (int64_t)it->number},
                               buf_slice(&text),
                               text_of(it->version)});
    }
    if (f->split != NULL) {
        const struct bug_match *match = &f->split->match;
        buf_clear(&text);
        buf_printf(&text, "%s\n%s\n%s", (match->bug != NULL ? match->bug : match->resembles)->name,
                   match->evidence, match->undecided);
        add_line(out, "split",
                 (struct line){{f->split->from_ns}, buf_slice(&text), text_of(match->version)});
    }
    buf_fini(&text);
}

static void add_facts(const struct responses_facts *f, struct buf *out)
{
    add_line(out, "server",
             (struct line){.n = {f->etcd, f->other_clients, f->auto_compaction, f->election_ns,
                                 (int64_t)f->txn_ops_max, (int64_t)f->request_bytes_max}});
    add_line(out, "limits",
             (struct line){.n = {f->kept_revisions, f->kept_ns, f->token_ttl_ns, f->delay_ns,
                                 f->auth_strict}});
    for (const struct responses_start *s = f->starts; s < f->starts + f->start_count; s++) {
        add_line(out, "start",
                 (struct line){.n = {s->time_ns, (int64_t)s->member}, .first = text_of(s->name)});
    }
    for (size_t i = 0; i < f->calm_count && !f->without_deadlines; i++) {
        add_line(
            out, "calm",
            (struct line){.n = {f->calms[i].from_ns, f->calms[i].to_ns, f->calms[i].everywhere}});
    }
}

/* Returns the index of the call of each `order`. */
static uint32_t *calls_by_order(const struct call_log *log, struct mem *mem)
{
    uint32_t *calls = mem_zalloc(mem, (size_t)log->order + 1, sizeof(calls[0]));
    for (uint32_t i = 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        calls[call->sent_order != CALL_NONE ? call->sent_order : 0] = i;
        calls[call->end_order != CALL_NONE ? call->end_order : 0] = i;
    }
    for (size_t i = 0; i < log->messages.count; i++) {
        calls[log->messages.items[i].order] = log->messages.items[i].call;
    }
    return calls;
}

static void add_queued(const struct call_log *log, uint32_t index, struct buf *bytes,
                       struct buf *out)
{
    const struct call *q = &log->calls.items[index];
    const bool has_empty_user = q->route->user != NULL && *q->route->user == '\0';
    add_line(out, "queued",
             (struct line){{q->queued_ns, index, q->route->client->number, q->previous,
                            q->needs_leader, has_empty_user},
                           call_bytes_read(q->request, bytes),
                           text_of(call_methods[q->method]->path)});
}

void responses_store(const struct call_log *log, const struct responses_facts *facts,
                     struct buf *out)
{
    uint32_t *calls = calls_by_order(log, out->mem);
    const struct call_message *m = log->messages.items;
    struct buf bytes = {.mem = out->mem};
    add_facts(facts, out);
    add_evidence(facts, out);
    for (size_t i = 0; i < log->proxies.count; i++) {
        add_line(out, "proxy", (struct line){.first = text_of(log->proxies.items[i])});
    }
    for (size_t i = 0; i < log->clients.count; i++) {
        const struct call_client *client = log->clients.items[i];
        add_line(out, "client",
                 (struct line){.n = {client->source}, .first = text_of(client->name)});
    }
    uint32_t queued = 0;
    for (uint32_t order = 1; order <= log->order; order++) {
        uint32_t i = calls[order];
        const struct call *c = &log->calls.items[i];
        for (; queued <= i; queued++) {
            add_queued(log, queued, &bytes, out);
        }
        if (order == c->sent_order) {
            bool down =
                facts->runs != NULL && !facts->runs(facts->data, c->route->endpoint, c->sent_ns);
            size_t member = facts->member_at != NULL
                                ? facts->member_at(facts->data, c->route->endpoint)
                                : SIZE_MAX;
            add_line(out, "sent",
                     (struct line){{c->sent_ns, i, c->route->login, down, c->resumed_ns != 0,
                                    (int64_t)(member + 1)},
                                   text_of(c->route->endpoint),
                                   text_of(c->route->user)});
        } else if (order == c->end_order) {
            add_line(out, "ended",
                     (struct line){.n = {c->end_ns, i, c->end, c->status, c->was_interrupted},
                                   .first = call_bytes_read(c->answer, &bytes)});
        } else {
            add_line(out, "message",
                     (struct line){.n = {m->at_ns, i, m->received},
                                   .first = call_bytes_read(m->bytes, &bytes)});
            m++;
        }
    }
    for (; queued < log->calls.count; queued++) {
        add_queued(log, queued, &bytes, out);
    }
    add_line(out, "zero", (struct line){.n = {facts->zero_ns}});
    mem_free(out->mem, calls);
    buf_fini(&bytes);
}

struct reading {
    struct mem *mem;
    const struct known_bugs *bugs; /* may be NULL */
    struct call_log log;
    struct responses_facts facts;
    ARRAY(struct responses_start) starts;
    ARRAY(struct responses_calm) calms;
    struct map down;    /* the times at which calls were sent to a member that did not run */
    struct map members; /* by the hash of an endpoint: the index of its member, plus 1 */
    ARRAY(bool) has_empty_user; /* for each call; a gRPC proxy with a certificate has that user */
    struct incidents incidents;
    struct responses_split split;
    int64_t n[NUMBERS];
    struct buf first;
    struct buf second;
};

static int64_t time_of_line(void *data)
{
    return ((struct reading *)data)->n[0];
}

static bool runs(const void *data, const char *endpoint, int64_t time_ns)
{
    (void)endpoint;
    return map_get(&((const struct reading *)data)->down, (uint64_t)time_ns) == NULL;
}

static size_t member_at(const void *data, const char *endpoint)
{
    const struct reading *r = data;
    return (uintptr_t)map_get(&r->members, hash64(endpoint, strlen(endpoint), 0)) - 1;
}

static bool read_hex(struct slice text, struct buf *out)
{
    buf_clear(out);
    for (uint64_t byte = 0; text.len >= 2 && slice_hex_to_u64(slice_of(text.ptr, 2), &byte) == 0;) {
        buf_add_u8(out, (uint8_t)byte);
        text = slice_from(text, 2);
        if (text.len > 0 && text.ptr[0] == '*') {
            uint64_t run = 0;
            if (slice_to_u64(slice_from(slice_cut(&text, '.'), 1), &run) != 0 || run < RUN_MIN ||
                run > BYTES_MAX || out->len + run > BYTES_MAX) {
                return false;
            }
            memset(buf_reserve(out, run - 1), (int)byte, run - 1);
            out->len += run - 1;
        }
    }
    (void)buf_cstr(out);
    return text.len == 0;
}

static const void *identity(int64_t call)
{
    return (const void *)(uintptr_t)(call + 1);
}

static bool read_queued(struct reading *r)
{
    struct client_event event = {.kind = CLIENT_QUEUED,
                                 .call = identity(r->n[1]),
                                 .bytes = buf_slice(&r->first),
                                 .needs_leader = r->n[4] != 0};
    for (size_t i = 0; i < METHOD_COUNT && event.method == NULL; i++) {
        if (strcmp(call_methods[i]->path, buf_cstr(&r->second)) == 0) {
            event.method = call_methods[i];
        }
    }
    if (event.method == NULL || (uint64_t)r->n[1] != r->log.calls.count ||
        (uint64_t)r->n[2] >= r->log.clients.count ||
        (r->n[3] != CALL_NONE && (uint64_t)r->n[3] >= r->log.calls.count)) {
        return false;
    }
    struct observer *observer = &r->log.clients.items[r->n[2]]->observer;
    observer->call(observer, &event);
    r->log.calls.items[r->n[1]].previous = (uint32_t)r->n[3];
    *ARRAY_PUSH(r->mem, r->has_empty_user) = r->n[5] != 0;
    return true;
}

static bool read_event(struct reading *r, struct slice word)
{
    struct client_event event = {.call = identity(r->n[1]), .bytes = buf_slice(&r->first)};
    if ((uint64_t)r->n[1] >= r->log.calls.count ||
        r->log.calls.items[r->n[1]].end != CALL_END_NONE) {
        return false;
    }
    if (slice_eq_str(word, "sent")) {
        event.kind = CLIENT_SENT;
        event.endpoint = buf_cstr(&r->first);
        const bool has_user = r->second.len > 0 || r->has_empty_user.items[r->n[1]];
        event.user = has_user ? buf_cstr(&r->second) : NULL;
        event.login = identity(r->n[2]);
        r->log.calls.items[r->n[1]].resumed_ns = r->n[4] != 0 ? INT64_MAX : 0;
        if (r->n[5] != 0) {
            (void)map_put(&r->members, hash64(r->first.ptr, r->first.len, 0),
                          (void *)(uintptr_t)r->n[5]);
        }
        if (r->n[3] != 0) {
            (void)map_put(&r->down, (uint64_t)r->n[0], r);
        }
    } else if (slice_eq_str(word, "message")) {
        event.kind = r->n[2] != 0 ? CLIENT_MESSAGE_IN : CLIENT_MESSAGE_OUT;
    } else if (slice_eq_str(word, "ended")) {
        event.kind = r->n[2] == CALL_END_ABANDONED ? CLIENT_ABANDONED : CLIENT_FINISHED;
        event.unprocessed = r->n[2] == CALL_END_UNPROCESSED;
        event.status = (enum grpc_status)r->n[3];
    } else {
        return false;
    }
    struct observer *observer =
        &r->log.clients.items[r->log.calls.items[r->n[1]].route->client->number]->observer;
    observer->call(observer, &event);
    r->log.calls.items[r->n[1]].was_interrupted = event.kind == CLIENT_ABANDONED && r->n[4] != 0;
    return true;
}

static const char *next_part(const struct reading *r, struct slice *parts)
{
    struct slice part = slice_cut(parts, '\n');
    return text_copy_slice(r->mem, part);
}

/* These two ignore the kinds of incidents and the bugs that only a later version knows. */

static void read_incident(struct reading *r)
{
    struct slice parts = buf_slice(&r->first);
    struct slice version = buf_slice(&r->second);
    struct slice name = slice_cut(&parts, '\n');
    for (enum incident_kind kind = 0; kind < INCIDENT_KINDS; kind++) {
        if (slice_eq_str(name, incident_names[kind])) {
            *ARRAY_PUSH(r->mem, r->incidents) =
                (struct incident){kind,    (size_t)r->n[2],        next_part(r, &parts), r->n[0],
                                  r->n[1], next_part(r, &version), (uint64_t)r->n[3]};
        }
    }
}

static void read_split(struct reading *r)
{
    struct slice parts = buf_slice(&r->first);
    const char *name = next_part(r, &parts);
    const struct bug *bug = r->bugs != NULL ? r->bugs->named(name) : NULL;
    if (bug != NULL) {
        struct bug_match *match = &r->split.match;
        *match = bug_match_of(bug, buf_cstr(&r->second), next_part(r, &parts));
        fmt(match->undecided, sizeof(match->undecided), "%s", next_part(r, &parts));
        r->split.from_ns = r->n[0];
        r->facts.split = &r->split;
    }
}

static bool read_line(struct reading *r, struct slice word, struct slice line)
{
    const int64_t *n = r->n;
    for (size_t i = 0; i < NUMBERS; i++) {
        if (slice_to_i64(slice_cut(&line, ' '), &r->n[i]) != 0) {
            return false;
        }
    }
    if (!read_hex(slice_cut(&line, ' '), &r->first) || !read_hex(line, &r->second)) {
        return false;
    }
    if (slice_eq_str(word, "server")) {
        r->facts = (struct responses_facts){.etcd = n[0] != 0,
                                            .other_clients = n[1] != 0,
                                            .auto_compaction = n[2] != 0,
                                            .election_ns = n[3],
                                            .txn_ops_max = (size_t)n[4],
                                            .request_bytes_max = (size_t)n[5]};
    } else if (slice_eq_str(word, "limits")) {
        r->facts.kept_revisions = n[0];
        r->facts.kept_ns = n[1];
        r->facts.token_ttl_ns = n[2];
        r->facts.delay_ns = n[3];
        r->facts.auth_strict = n[4] != 0;
    } else if (slice_eq_str(word, "start")) {
        const char *name = mem_strdup(r->mem, buf_cstr(&r->first), r->first.len);
        *ARRAY_PUSH(r->mem, r->starts) = (struct responses_start){(uint64_t)n[1], name, n[0]};
    } else if (slice_eq_str(word, "calm")) {
        *ARRAY_PUSH(r->mem, r->calms) = (struct responses_calm){n[0], n[1], n[2] != 0};
    } else if (slice_eq_str(word, "incident")) {
        read_incident(r);
    } else if (slice_eq_str(word, "split")) {
        read_split(r);
    } else if (slice_eq_str(word, "proxy")) {
        *ARRAY_PUSH(r->mem, r->log.proxies) = mem_strdup(r->mem, buf_cstr(&r->first), r->first.len);
    } else if (slice_eq_str(word, "client")) {
        (void)call_log_client(&r->log, buf_cstr(&r->first), (enum call_source)n[0]);
    } else if (slice_eq_str(word, "zero")) {
        r->facts.zero_ns = n[0];
    } else {
        return slice_eq_str(word, "queued") ? read_queued(r) : read_event(r, word);
    }
    return true;
}

/* Returns NULL if the text is damaged. */
static struct reading *read_text(struct slice text, const struct known_bugs *bugs, struct mem *mem)
{
    struct reading *r = mem_alloc(mem, sizeof(*r));
    struct slice word = {NULL, 0};
    bool valid = true;
    *r = (struct reading){.mem = mem, .first = {.mem = mem}, .second = {.mem = mem}, .bugs = bugs};
    map_init(&r->down, mem);
    map_init(&r->members, mem);
    call_log_init(&r->log, mem, time_of_line, r);
    while (text.len > 0 && valid) {
        struct slice line = slice_cut(&text, '\n');
        word = slice_cut(&line, ' ');
        valid = read_line(r, word, line);
    }
    r->facts.every_rule = true;
    r->facts.known_bugs = bugs;
    r->facts.runs = runs;
    r->facts.member_at = member_at;
    r->facts.data = r;
    r->facts.starts = r->starts.items;
    r->facts.start_count = r->starts.count;
    r->facts.calms = r->calms.items;
    r->facts.calm_count = r->calms.count;
    r->facts.incidents = r->facts.etcd ? &r->incidents : NULL;
    return valid && slice_eq_str(word, "zero") ? r : NULL;
}

const struct call_log *responses_stored_calls(struct slice text, struct mem *mem, int64_t *zero_ns)
{
    const struct reading *r = read_text(text, NULL, mem);
    *zero_ns = r != NULL ? r->facts.zero_ns : 0;
    return r != NULL ? &r->log : NULL;
}

int answers_check_stored(struct slice text, const struct known_bugs *bugs, struct mem *mem,
                         struct responses_findings *found)
{
    struct reading *r = read_text(text, bugs, mem);
    if (r == NULL) {
        return ERR_FORMAT;
    }
    responses_explain(&r->log, &r->facts, mem, found);
    return 0;
}

void responses_stored_contradiction(struct slice text, struct buf *out)
{
    struct responses_findings found;
    struct contradiction fewest;
    struct reading *r = read_text(text, NULL, out->mem);
    if (r == NULL) {
        return;
    }
    r->facts.incidents = NULL; /* no known bug is looked for */
    responses_explain(&r->log, &r->facts, out->mem, &found);
    if (found.list.count > 0 && found.list.items->call != CALL_NONE) {
        responses_fewest(found.list.items, out->mem, &fewest);
        contradiction_write(&fewest, found.list.items->facts->zero_ns, out);
    }
}
