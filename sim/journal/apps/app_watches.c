/* Records which watches of an instance members still hold, and what has cut the instance off.
 *
 * A program does not always learn that it has lost a watch: a member that loses its power sends
 * nothing, and a thread that has died reads nothing. So the platform reports the end of each
 * connection, and a watch is lost from the moment at which its connection ended at either side.
 *
 * A library that gives up a connection may cancel its streams first. So a watch that the program
 * has closed stays among the open ones for a moment, in case its connection ends, too. */
#include "app_watches.h"

#include "base/each.h"
#include "base/macros.h"
#include "journal/journal.h"

/* A program that closes a watch so soon after a response has got what it was waiting for. */
#define REACTION_NS SEC_NS
/* The time that a library may need to cancel the streams of a connection and to close it. */
#define CLOSING_NS (100 * MS_NS)

static struct app_watch *open_watch_at(const struct app_decoder *d, size_t place)
{
    return &d->view->requests.watches.items[d->open_watches.items[place]];
}

static bool is_closed(const struct app_watch *watch)
{
    return watch->to_ns != INT64_MAX;
}

/* Returns SIZE_MAX if the watch has ended. */
static size_t place_of(const struct app_decoder *d, size_t request)
{
    for (size_t i = 0; i < d->open_watches.count; i++) {
        if (open_watch_at(d, i)->request == request && !is_closed(open_watch_at(d, i))) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void forget_at(struct app_decoder *d, size_t place)
{
    d->open_watches.items[place] = d->open_watches.items[--d->open_watches.count];
}

/* Forgets the watches that the program has closed before this time. */
static void forget_closed(struct app_decoder *d, int64_t before_ns)
{
    for (size_t i = d->open_watches.count; i-- > 0;) {
        if (open_watch_at(d, i)->to_ns < before_ns) {
            forget_at(d, i);
        }
    }
}

static void end_at(struct app_decoder *d, size_t place, int64_t time_ns, const char *why_lost)
{
    struct app_watch *watch = open_watch_at(d, place);
    watch->to_ns = time_ns;
    watch->why_lost = why_lost;
    if (why_lost != NULL) {
        forget_at(d, place);
    }
}

void app_watch_begin(struct app_decoder *d, size_t request, const void *connection)
{
    struct app_requests *all = &d->view->requests;
    forget_closed(d, journal_now(d->journal) - CLOSING_NS);
    *PUSH(d->journal, d->open_watches) = all->watches.count;
    *PUSH(d->journal, all->watches) =
        (struct app_watch){.request = request, .connection = connection, .to_ns = INT64_MAX};
}

void app_watch_note_event(struct app_decoder *d, size_t request)
{
    size_t place = place_of(d, request);
    if (place != SIZE_MAX) {
        open_watch_at(d, place)->event_ns = journal_now(d->journal);
    }
}

void app_watch_end(struct app_decoder *d, size_t request, const char *why_lost)
{
    size_t place = place_of(d, request);
    if (place != SIZE_MAX) {
        end_at(d, place, journal_now(d->journal), why_lost);
    }
}

void app_cut_add(struct app_decoder *d, struct app_cut cut)
{
    *PUSH(d->journal, d->view->requests.cuts) = cut;
}

void app_decoder_note_fault(struct app_decoder *d, bool ends_process)
{
    const char *why = ends_process ? "a step stopped its process" : "a step paused it";
    int64_t now_ns = journal_now(d->journal);
    forget_closed(d, INT64_MAX);
    app_cut_add(
        d, (struct app_cut){.time_ns = now_ns, .why = why, .had_watch = d->open_watches.count > 0});
    while (ends_process && d->open_watches.count > 0) {
        end_at(d, 0, now_ns, why);
    }
}

void app_decoder_count_connection(struct app_decoder *d, int change)
{
    struct app_requests *all = &d->view->requests;
    const size_t count = all->connections.count;
    const int64_t open = count > 0 ? all->connections.items[count - 1].open : 0;
    *PUSH(d->journal, all->connections) =
        (struct app_connection_count){journal_now(d->journal), open + change};
}

static bool has_just_heard(const struct app_decoder *d, const struct app_watch *watch)
{
    const struct app_request *request = &d->view->requests.list.items[watch->request];
    int64_t created_ns = request->end_ns != INT64_MAX ? request->end_ns : request->sent_ns;
    return MAX(created_ns, watch->event_ns) + REACTION_NS > journal_now(d->journal);
}

/* Detaches the watches from a connection that has ended, because a later one may get its address.
 */
static void forget_connection(struct app_decoder *d, const void *connection)
{
    for (size_t i = 0; i < d->open_watches.count; i++) {
        struct app_watch *watch = open_watch_at(d, i);
        watch->connection = watch->connection == connection ? NULL : watch->connection;
    }
}

void app_decoder_note_connection_end(struct app_decoder *d, const struct app_connection_end *end)
{
    const struct member_view *m = NULL;
    for (size_t i = 0; i < d->journal->member_count; i++) {
        const struct member_view *other = &d->journal->members[i];
        m = other->spec->startable && slice_eq_str(end->address, other->spec->host) ? other : m;
    }
    const bool is_broken = end->broken_ns != 0;
    const bool was_silenced = end->is_impaired || (m != NULL && (m->paused || m->leader == 0));
    if (!is_broken && !was_silenced) {
        forget_connection(d, end->connection);
        return;
    }
    struct app_cut cut = {.time_ns = is_broken ? end->broken_ns : journal_now(d->journal),
                          .member = m != NULL ? m->spec->name : NULL,
                          .why = is_broken ? "the member or the network ended the connection"
                                           : "the program closed the connection during a fault"};
    const int64_t open_at_ns = is_broken ? cut.time_ns : cut.time_ns - CLOSING_NS;
    for (size_t i = d->open_watches.count; i-- > 0;) {
        const struct app_watch *watch = open_watch_at(d, i);
        if (watch->connection == end->connection && watch->to_ns >= open_at_ns &&
            (is_broken || !has_just_heard(d, watch))) {
            end_at(d, i, cut.time_ns, cut.why);
            cut.had_watch = true;
        }
    }
    forget_connection(d, end->connection);
    if (end->may_be_grpc) {
        d->view->requests.grpc_cut_ns = MAX(d->view->requests.grpc_cut_ns, cut.time_ns);
    }
    /* A member closes a connection of HTTP/1.1 after its response if the client asks for that. */
    if (cut.had_watch || (is_broken && end->may_be_grpc)) {
        app_cut_add(d, cut);
    }
}
