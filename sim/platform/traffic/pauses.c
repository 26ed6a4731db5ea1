/* Finds the calls whose responses are late because the program does not read them. It may leave
 * bytes in its socket, or leave a window of HTTP/2 exhausted (RFC 9113, 6.9). It may also leave the
 * body of a request open, to which Go's server of HTTP/1 sends no response.
 *
 * Every program does that for moments. So the lag grows while responses wait, and shrinks while
 * none does, and a call is paused while they wait and the lag is above a limit. That also finds a
 * program that reads steadily, but too slowly. There is no timer, which would change the run. */
#include "base/duration.h"
#include "base/macros.h"
#include "engine/engine.h"
#include "impl.h"

#define LAG_MAX_NS (50 * MS_NS)

/* Returns true if is_paused has changed. */
static bool advance(struct backlog *b, int64_t now_ns, bool is_waiting)
{
    const bool was_paused = b->is_paused;
    const int64_t passed_ns = MAX(now_ns - b->updated_ns, 0);
    b->lag_ns =
        b->is_waiting ? MIN(b->lag_ns + passed_ns, LAG_MAX_NS) : MAX(b->lag_ns - passed_ns, 0);
    b->updated_ns += passed_ns;
    b->is_waiting = is_waiting;
    b->is_paused = is_waiting && b->lag_ns == LAG_MAX_NS;
    return b->is_paused != was_paused;
}

static void report(struct traffic *t, struct exchange *x)
{
    observed_pause(t, x,
                   t->socket.is_paused || t->window.is_paused || x->window.is_paused ||
                       x->open_body.is_paused);
}

static void report_all(struct traffic *t)
{
    list_each (it, &t->exchanges) {
        report(t, container_of(it, struct exchange, link));
    }
}

/* Reports a pause that has lasted until now, and then its end. `x` is NULL if the backlog is one of
 * the whole connection. */
static void set_waiting(struct traffic *t, struct exchange *x, struct backlog *b, bool is_waiting)
{
    const bool states[] = {b->is_waiting, is_waiting};
    for (size_t i = 0; i < COUNT(states); i++) {
        if (!advance(b, t->engine->now_ns, states[i])) {
            continue;
        }
        if (x != NULL) {
            report(t, x);
        } else {
            report_all(t);
        }
    }
}

void pauses_use_window(struct traffic *t, struct exchange *x, int64_t bytes)
{
    if (x != NULL) {
        x->unacknowledged += bytes;
        set_waiting(t, x, &x->window, x->unacknowledged >= t->stream_window);
    } else {
        t->unacknowledged += bytes;
        set_waiting(t, NULL, &t->window, t->unacknowledged >= NGHTTP2_INITIAL_WINDOW_SIZE);
    }
}

void pauses_set_stream_window(struct traffic *t, int64_t bytes)
{
    t->stream_window = bytes;
    list_each (it, &t->exchanges) {
        pauses_use_window(t, container_of(it, struct exchange, link), 0);
    }
}

void pauses_set_open_body(struct traffic *t, struct exchange *x, bool is_open)
{
    set_waiting(t, x, &x->open_body, is_open);
}

void pauses_update(struct traffic *t, struct exchange *x)
{
    set_waiting(t, NULL, &t->socket, t->socket.is_waiting);
    pauses_use_window(t, NULL, 0);
    pauses_use_window(t, x, 0);
    pauses_set_open_body(t, x, x->open_body.is_waiting);
    report(t, x);
}

void traffic_note_backlog(struct traffic *t, int64_t since_ns)
{
    if (since_ns != 0 && !t->socket.is_waiting && advance(&t->socket, since_ns, true)) {
        report_all(t);
    }
    set_waiting(t, NULL, &t->socket, since_ns != 0);
}

void traffic_report_pauses(struct traffic *t)
{
    list_each (it, &t->exchanges) {
        pauses_update(t, container_of(it, struct exchange, link));
    }
}
