/* Finds in the trace which addresses the members and the failed client have dialled before a stall,
 * and with what result. An attempt that is given up without a result is not in the trace. */
#include "history.h"

#define ADDRESSES_MOST 32

/* The last attempts of a node at one address, which had the same result. */
struct dial {
    const struct engine_connection *to;
    const struct record_line *last;
    int64_t since_ns;
    size_t count;
    bool complete; /* an earlier attempt had another result */
    size_t member; /* that has this address; SIZE_MAX: none */
};

static size_t member_at(const struct journal *journal, const char *host)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        const char *const names[] = {m->spec->host, m->spec->dns_name, m->moved_to};
        for (size_t k = 0; k < sizeof(names) / sizeof(names[0]); k++) {
            if (names[k] != NULL && strcmp(host, names[k]) == 0) {
                return i;
            }
        }
    }
    return SIZE_MAX;
}

/* Returns the addresses that the current process of the node has dialled, the newest first. */
static size_t find_dials(const struct history *h, uint32_t node, struct dial dials[ADDRESSES_MOST])
{
    size_t count = 0;
    const struct record_line *line = history_line_after(h, h->scene->time_ns);
    const struct record_line *start = history_line_before(h, line, node, "start");
    while ((line = history_line_before(h, line, node, "net")) != NULL &&
           (start == NULL || line > start)) {
        const struct engine_connection *to = line->connection;
        if (to->host == NULL) {
            continue;
        }
        struct dial *d = dials;
        while (d < dials + count &&
               (strcmp(d->to->host, to->host) != 0 || d->to->port != to->port)) {
            d++;
        }
        if (d == dials + ADDRESSES_MOST) {
            continue;
        }
        if (d == dials + count) {
            dials[count++] =
                (struct dial){.to = to, .last = line, .member = member_at(h->journal, to->host)};
        }
        d->complete =
            d->complete || d->to->err != to->err || line->time_ns < d->last->time_ns - RECENT_NS;
        if (!d->complete) {
            d->count++;
            d->since_ns = line->time_ns;
        }
    }
    return count;
}

/* Returns the line that ends the connection of a successful attempt; NULL: there is none. */
static const struct record_line *end_of(const struct history *h, const struct record_line *dial)
{
    const struct record_line *end = history_line_after(h, h->scene->time_ns);
    for (const struct record_line *line = dial + 1; line < end; line++) {
        if (is_line(line, dial->node, "net") &&
            line->connection->number == dial->connection->number) {
            return line;
        }
    }
    return NULL;
}

static void add_dial(struct history *h, const char *name, const struct dial *d,
                     const struct record_line *end)
{
    buf_printf(&h->text, "%s last dials %s:%d", name, d->to->host, d->to->port);
    if (d->member != SIZE_MAX) {
        const struct member_view *m = &h->journal->members[d->member];
        bool is_old = m->moved_to != NULL && strcmp(d->to->host, m->moved_to) != 0 &&
                      scene_member_of(h->journal, d->last->node) != SIZE_MAX;
        buf_printf(&h->text, " (%s%s%s)", m->spec->name, is_old ? ", which moves to " : "",
                   is_old ? m->moved_to : "");
    }
    buf_printf(&h->text, ": %s", d->to->err == 0 ? "open" : err_text(d->to->err));
    if (d->count > 1) {
        buf_printf(&h->text, ", %zu times since ", d->count);
        format_time(h->journal, d->since_ns, &h->text);
    }
    if (end != NULL) {
        int err = end->connection->err;
        buf_add_str(&h->text, "; ended at ");
        format_time(h->journal, end->time_ns, &h->text);
        buf_printf(&h->text, "%s%s", err != 0 ? ": " : "", err != 0 ? err_text(err) : "");
    }
    history_note(h, CLUE_DIALS, d->last->time_ns);
}

static void add_dials_of_client(struct history *h, const char *name, uint64_t running)
{
    struct dial dials[ADDRESSES_MOST];
    uint32_t node = (uint32_t)h->journal->platform.node_names.count;
    while (node > 0 && strcmp(h->journal->platform.node_names.items[node - 1], name) != 0) {
        node--;
    }
    size_t count = node > 0 ? find_dials(h, node, dials) : 0;
    for (size_t i = 0; i < count && h->room[CLUE_DIALS] > 0; i++) {
        if (dials[i].member == SIZE_MAX || (running & bit(dials[i].member)) != 0) {
            add_dial(h, name, &dials[i], end_of(h, dials[i].last));
        }
    }
}

/* Adds the running members of its configuration for which a built-in member has no dial. */
static void add_undialled(struct history *h, const struct member_view *m,
                          const struct oracle_sample *sample, uint64_t dialled)
{
    const struct journal *journal = h->journal;
    const struct record_line *start =
        history_line_before(h, history_line_after(h, h->scene->time_ns), m->node, "start");
    size_t count = 0;
    if (start == NULL || !journal_can(journal, SEES_EVENTS) ||
        !config_has(&sample->newest, m->id) ||
        start->time_ns > h->scene->time_ns - journal->oracle.timeouts.election_ns) {
        return;
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if (i != m->index && (sample->running & ~dialled & bit(i)) != 0 &&
            (h->scene->members & (bit(m->index) | bit(i))) != 0 &&
            config_has(&sample->newest, sample->ids[i]) && config_has(&m->config, sample->ids[i])) {
            if (count++ == 0) {
                buf_printf(&h->text, "%s starts; since then it has not connected to",
                           m->spec->name);
            }
            buf_printf(&h->text, " %s", journal->members[i].spec->name);
        }
    }
    if (count > 0) {
        history_note(h, CLUE_UNDIALLED, start->time_ns);
    }
}

/* Adds the missing connections between running members, of which one is in the scene. */
static void add_dials_of_member(struct history *h, const struct member_view *m,
                                const struct oracle_sample *sample)
{
    struct dial dials[ADDRESSES_MOST];
    size_t count = find_dials(h, m->node, dials);
    uint64_t dialled = 0;
    for (const struct dial *d = dials; d < dials + count; d++) {
        uint64_t peer = d->member != SIZE_MAX ? bit(d->member) : 0;
        bool is_replaced = (dialled & peer) != 0; /* by an attempt at another address */
        dialled |= peer;
        if (h->room[CLUE_DIALS] == 0 || is_replaced || d->member == m->index ||
            (peer & ~sample->running) != 0 ||
            (peer != 0 && !config_has(&sample->newest, sample->ids[d->member])) ||
            !config_has(&sample->newest, sample->ids[m->index]) ||
            (h->scene->members & (bit(m->index) | peer)) == 0 ||
            (peer == 0 && d->last->time_ns < h->scene->from_ns - RECENT_NS)) {
            continue;
        }
        const struct record_line *end = end_of(h, d->last);
        if (end != NULL || d->to->err != 0) {
            add_dial(h, m->spec->name, d, end);
        }
    }
    add_undialled(h, m, sample, dialled);
}

void history_add_dials(struct history *h)
{
    const struct scene *scene = h->scene;
    const struct journal *journal = h->journal;
    const struct call *call =
        scene->call != CALL_NONE ? &journal->calls.calls.items[scene->call] : NULL;
    const char *client = call != NULL ? call->route->client->name : scene->f->calls.client;
    const struct oracle_sample *sample = journal_sample_at(journal, scene->time_ns - 1);
    if (scene->f->verdict != VERDICT_STALLED || sample == NULL) {
        return;
    }
    if (client != NULL && (call == NULL || call->sent_order == CALL_NONE)) {
        add_dials_of_client(h, client, sample->running);
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((sample->running & bit(i)) != 0 &&
            !slice_starts_with(slice_str(scene->f->row->id), "client/")) {
            add_dials_of_member(h, &journal->members[i], sample);
        }
    }
}
