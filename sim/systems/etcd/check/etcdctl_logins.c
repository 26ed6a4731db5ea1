/* Checks that a command of etcdctl with a password does not keep failing for its token. */
#include "base/text.h"
#include "etcdctl.h"
#include "journal/call_parts.h"

static bool names_token(struct slice error)
{
    return text_find(error, err_text(ERR_ETCD_AUTH_TOKEN)) >= 0 ||
           text_find(error, err_text(ERR_ETCD_USER_EMPTY)) >= 0 ||
           text_find(error, "revision of auth store is old") >= 0;
}

/* True if the call, or a watch on it, was refused for its token or for the lack of one. */
static bool was_rejected(struct etcdctl_check *j, const struct call *call)
{
    struct buf scratch = {.mem = j->mem};
    for (const struct call_message *m = NULL;
         call->method == METHOD_WATCH && (m = next_message(j, call, m)) != NULL;) {
        const Etcdserverpb__WatchResponse *r =
            m->received ? call_message_unpack(j->log, m, j->mem) : NULL;
        if (r != NULL && names_token(slice_str(r->cancel_reason))) {
            return true;
        }
    }
    return call->end == CALL_END_ERROR && names_token(call_bytes_read(call->answer, &scratch));
}

static bool is_same_work(const struct call *one, const struct call *other)
{
    return one->method == other->method && one->sent_order > other->end_order;
}

/* Returns the login with which the client library has just prepared a Watch or RangeStream; NULL:
 * there was none. The library does not repeat a stream that is refused all the same. */
static const struct call *login_for_stream(const struct etcdctl_check *j, const struct call *stream)
{
    bool is_prepared = stream->method == METHOD_WATCH || stream->method == METHOD_RANGE_STREAM;
    const struct call *login = NULL;
    for (const struct call *call = NULL;
         is_prepared && (call = etcdctl_next_any(j->c, call)) != stream;) {
        bool is_recent =
            call->end_ns <= stream->sent_ns && call->end_ns > stream->sent_ns - START_NS;
        login = call->method == METHOD_AUTHENTICATE && is_recent ? call : login;
    }
    return login;
}

/* Checks what the command does after a rejection, up to its next attempt. */
static void check_rejection(struct etcdctl_check *j, const struct call *rejected)
{
    const struct etcdctl_command *c = j->c;
    const struct call *next = rejected;
    bool has_tried = false;
    bool has_token = false;
    while ((next = etcdctl_next_any(c, next)) != NULL && !is_same_work(next, rejected)) {
        bool is_login = next->method == METHOD_AUTHENTICATE;
        has_tried = has_tried || is_login;
        has_token = has_token || (is_login && next->end == CALL_END_OK);
    }
    /* A command that makes one call at each endpoint has several clients. */
    if (next != NULL && has_token && c->endpoints == 1) {
        bool is_old = next->route->login == rejected->route->login;
        conclude(j, RULE_ETCDCTL_LOGIN, "old-token", next,
                 is_old ? "has authenticated again, but has not used the new token" : NULL);
    }
    if (next == NULL && !c->signaled && !c->disturbed &&
        c->ended_ns - rejected->end_ns < START_NS) {
        conclude(j, RULE_ETCDCTL_LOGIN, c->name, rejected,
                 has_tried ? NULL : "was refused for its token, and has not authenticated again");
    }
}

void check_logins(struct etcdctl_check *j)
{
    EACH_CALL (call, j) {
        if (!was_rejected(j, call)) {
            continue;
        }
        const struct call *login = login_for_stream(j, call);
        if (login == NULL) {
            check_rejection(j, call);
        } else if (call->route->login != CALL_NONE &&
                   call_has_error(login, ERR_ETCD_AUTH_OFF, j->mem)) {
            conclude(
                j, RULE_ETCDCTL_LOGIN, "after-disable", call,
                "has kept its token although authentication was disabled, and was refused for it");
        } else {
            rule_exempted(j->journal, RULE_ETCDCTL_LOGIN, EXEMPTION_UNRETRIED_STREAM);
        }
    }
}
