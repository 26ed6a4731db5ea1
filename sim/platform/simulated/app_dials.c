/* Reports the time for which an application waits for a connection to a member. It is not served
 * meanwhile, although no request shows that.
 *
 * A gRPC client connects in the background, to all of its endpoints, so its wait counts only while
 * its process has no other connection. After a failed attempt it backs off, and may keep calls
 * waiting until it is connected. Any other client connects for a request, which without TLS it
 * would have sent at once. So its handshake always counts, and fails as a call does. */
#include "app_connection.h"
#include "base/duration.h"
#include "base/macros.h"
#include "traffic/traffic.h"

#define SLOW_NS (200 * MS_NS) /* a shorter wait that ends well is not reported */

enum stage {
    AWAITS_TCP,
    AWAITS_TLS,
    AWAITS_SETTINGS, /* of HTTP/2, before which gRPC sends no call */
    IS_TURNED_AWAY,  /* by a GOAWAY right after them */
    IS_CONNECTED
};

static const struct {
    const char *waited;
    const char *failed;
} stage_texts[] = {
    [AWAITS_TCP] = {"it waited for the connection", "the connection was refused, or timed out"},
    [AWAITS_TLS] = {"it waited for the TLS handshake", "the TLS handshake failed, or timed out"},
    [AWAITS_SETTINGS] = {"it waited for the start of HTTP/2",
                         "the member did not begin HTTP/2 before the connection ended"},
    [IS_TURNED_AWAY] = {NULL, "the member closed the connection before it took a call"}};

/* A process of an application. */
struct dialer {
    uint32_t process;
    size_t connections;    /* the open ones that can carry calls */
    int64_t grpc_ended_ns; /* when one of those that may be of gRPC has last ended */
    int64_t exited_ns;     /* 0: it runs */
    bool backs_off;
};

/* A process that has exited is kept for that instant, in which its last connections end. */
static struct dialer *dialer_of(struct simulated *sim, struct simulated_task *t, uint32_t process)
{
    struct dialer *unused = NULL;
    for (size_t i = 0; i < t->dialers.count; i++) {
        struct dialer *dialer = &t->dialers.items[i];
        if (dialer->exited_ns != 0 && dialer->exited_ns < sim->platform.engine->now_ns) {
            unused = dialer;
        } else if (dialer->process == process) {
            return dialer;
        }
    }
    unused = unused != NULL ? unused : ARRAY_PUSH(sim->platform.mem, t->dialers);
    *unused = (struct dialer){.process = process};
    return unused;
}

/* Reports when the first process of the application begins to back off, and when the last stops. */
static void set_backoff(struct simulated_task *t, struct dialer *dialer, enum task_backoff change)
{
    const bool backs_off = change == BACKOFF_BEGINS;
    size_t others = 0;
    for (size_t i = 0; i < t->dialers.count; i++) {
        others += t->dialers.items[i].backs_off && &t->dialers.items[i] != dialer;
    }
    if (dialer->backs_off != backs_off && others == 0 && t->task.reported != NULL) {
        const struct task_report backoff = {.kind = REPORT_BACKOFF, .number = (int)change};
        t->task.reported(&t->task, &backoff, t->task.data);
    }
    dialer->backs_off = backs_off;
}

static enum stage stage_of(const struct native_connection *c, const struct app_connection *own)
{
    if (c->tls_problem != NULL) {
        return IS_CONNECTED;
    }
    if (c->is_encrypted && !c->is_established) {
        return AWAITS_TLS;
    }
    if (own->awaits_settings) {
        return AWAITS_SETTINGS;
    }
    return own->has_bytes || c->number != 0 ? IS_CONNECTED : AWAITS_TCP;
}

/* Reports a wait that is slow, or that has failed. Returns true if it has. */
static bool report(struct simulated *sim, struct native_connection *c, enum stage stage,
                   bool has_failed)
{
    struct simulated_task *t = app_task_of(sim, c);
    const struct app_connection *own = app_connection_of(sim, c);
    const struct dialer *dialer = dialer_of(sim, t, c->process);
    const bool is_for_request = stage == AWAITS_TLS && c->offers_http_1 && !own->has_bytes;
    const int64_t since_ns =
        is_for_request ? c->dialed_ns : MAX(c->dialed_ns, dialer->grpc_ended_ns);
    const bool is_slow = sim->platform.engine->now_ns - since_ns > SLOW_NS;
    /* A process that exits may close its working connection just before a spare one. */
    const bool was_spare = since_ns > c->dialed_ns;
    const bool is_needed = is_for_request || dialer->connections == 0;
    if (!is_needed || !(is_slow || (has_failed && !was_spare)) || own->was_reported ||
        t->task.reported == NULL) {
        return false;
    }
    const struct task_dial dial = {.since_ns = since_ns,
                                   .why = has_failed ? stage_texts[stage].failed
                                                     : stage_texts[stage].waited,
                                   .has_failed = has_failed,
                                   .is_for_request = is_for_request};
    const struct task_report unreached = {
        .kind = REPORT_UNREACHED, .text = slice_str(c->remote_address), .dial = &dial};
    t->task.reported(&t->task, &unreached, t->task.data);
    return true;
}

void dials_note_bytes(struct simulated *sim, struct native_connection *c, bool answer,
                      struct slice bytes)
{
    struct simulated_task *t = app_task_of(sim, c);
    struct app_connection *own = app_connection_of(sim, c);
    if (!own->has_bytes) {
        /* In TLS 1.3 a client sends this before it learns that its certificate is rejected. */
        own->awaits_settings = !answer && slice_starts_with(bytes, "PRI ");
        own->may_be_grpc = c->is_encrypted ? !c->offers_http_1 : own->awaits_settings;
    } else if (own->awaits_settings && answer) {
        if (!own->was_slow) {
            report(sim, c, AWAITS_SETTINGS, false);
        }
        own->awaits_settings = false;
    }
    if (!own->is_counted && !own->awaits_settings) {
        own->is_counted = true;
        own->counted_ns = sim->platform.engine->now_ns;
        struct dialer *dialer = dialer_of(sim, t, c->process);
        dialer->connections++;
        *(own->may_be_grpc ? &t->has_spoken_grpc : &t->has_spoken_other) = true;
        set_backoff(t, dialer, BACKOFF_CONNECTS);
    }
}

void dials_note_handshake(struct simulated *sim, struct native_connection *c)
{
    app_connection_of(sim, c)->was_slow = report(sim, c, AWAITS_TLS, false);
}

/* A refused connection shows no protocol, so the earlier ones of the application decide. */
static bool may_back_off(const struct simulated_task *t, const struct native_connection *c,
                         const struct app_connection *own)
{
    if (own->has_bytes) {
        return own->may_be_grpc;
    }
    return c->is_encrypted ? !c->offers_http_1 : t->has_spoken_grpc || !t->has_spoken_other;
}

void dials_note_end(struct simulated *sim, struct native_connection *c)
{
    struct simulated_task *t = app_task_of(sim, c);
    const struct app_connection *own = app_connection_of(sim, c);
    const int64_t now_ns = sim->platform.engine->now_ns;
    const bool is_turned_away = own->traffic != NULL && traffic_was_turned_away(own->traffic) &&
                                now_ns - own->counted_ns < SLOW_NS;
    const enum stage stage = is_turned_away ? IS_TURNED_AWAY : stage_of(c, own);
    struct dialer *dialer = dialer_of(sim, t, c->process);
    dialer->connections -= own->is_counted && dialer->connections > 0;
    if (stage == IS_CONNECTED) {
        dialer->grpc_ended_ns = own->may_be_grpc ? now_ns : dialer->grpc_ended_ns;
    } else if (report(sim, c, stage, true) && may_back_off(t, c, own) && dialer->exited_ns == 0) {
        set_backoff(t, dialer, BACKOFF_BEGINS);
    }
}

void dials_note_exit(struct simulated *sim, struct node *node, uint32_t process)
{
    struct simulated_task *t = (void *)sim->platform.tasks.items[node_number(node) - 1];
    struct dialer *dialer = dialer_of(sim, t, process);
    dialer->exited_ns = sim->platform.engine->now_ns;
    set_backoff(t, dialer, BACKOFF_EXITS);
}

static void report_if_waiting(void *data, struct native_connection *c)
{
    struct simulated *sim = data;
    if (app_member_of(sim, c) == NULL) {
        return;
    }
    struct app_connection *own = app_connection_of(sim, c);
    if (stage_of(c, own) != IS_CONNECTED && report(sim, c, stage_of(c, own), false)) {
        own->was_reported = true;
    }
    /* A program that has stopped to read causes no event that would report its pause. */
    if (own->traffic != NULL) {
        traffic_note_backlog(own->traffic, c->unread_ns);
        traffic_report_pauses(own->traffic);
    }
}

void dials_report_waiting(struct platform *platform)
{
    for (size_t i = 0; i < platform->tasks.count; i++) {
        const struct simulated_task *t = (const void *)platform->tasks.items[i];
        if (t->is_application && t->task.state == TASK_RUNNING) {
            native_visit_connections(t->node, report_if_waiting, platform);
        }
    }
}
