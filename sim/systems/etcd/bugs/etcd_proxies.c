/* Names the known bugs by which etcd's gRPC proxy spins, or lets a client wait for ever. */
#include "base/duration.h"
#include "etcd.h"
#include "journal/etcdctl.h"
#include "scenario/target.h"

#define REFUSAL_NS (100 * MS_NS)

static bool is_proxied_watch_with_token(const struct call *call)
{
    return call->method == METHOD_WATCH && call->route->proxied && call->route->login != CALL_NONE;
}

/* True if the proxy may have had to resume a watch, and a member has then rejected a token.
 * Later clients of the same keys share that watch. */
static bool may_have_resumed(const struct journal *journal, const struct call_log *log,
                             const char *proxy)
{
    ARRAY_EACH (call, log->calls) {
        if (!is_proxied_watch_with_token(call) || strcmp(call->route->endpoint, proxy) != 0) {
            continue;
        }
        ARRAY_EACH (fault, journal->faults) {
            if (fault->from_ns <= call->end_ns && fault->to_ns >= call->sent_ns &&
                incident_during(journal->incidents, INCIDENT_REJECTS_TOKEN, SIZE_MAX,
                                MAX(fault->from_ns, call->sent_ns), call->end_ns) != NULL) {
                return true;
            }
        }
    }
    return false;
}

/* True if the watch has no response, and a member has rejected a token just after its request. */
static bool was_refused_at_once(const struct journal *journal, const struct call *call)
{
    return call->first_message == CALL_NONE &&
           incident_during(journal->incidents, INCIDENT_REJECTS_TOKEN, SIZE_MAX, call->sent_ns,
                           call->sent_ns + REFUSAL_NS) != NULL;
}

static bool waits_on_lost_watch(const struct journal *journal, const struct etcdctl_command *c,
                                int64_t time_ns)
{
    for (const struct call *call = NULL; (call = etcdctl_next_call(c, call)) != NULL;) {
        if (is_proxied_watch_with_token(call) && call->end_ns >= time_ns &&
            (was_refused_at_once(journal, call) ||
             may_have_resumed(journal, c->client->log, call->route->endpoint))) {
            return true;
        }
    }
    return false;
}

static enum bug_name bug_of(const struct journal *journal, const struct failure *f)
{
    if (strcmp(f->place, RESOLVER_SPINS) == 0) {
        return BUG_PROXY_SPINS;
    }
    ARRAY_EACH (command, journal->etcdctl_commands) {
        const struct etcdctl_command *c = *command;
        if (strcmp(c->client->name, f->instance) == 0 && strcmp(c->name, f->place) == 0 &&
            waits_on_lost_watch(journal, c, f->time_ns)) {
            return BUG_PROXY_DROPS_CANCEL;
        }
    }
    return BUG_COUNT;
}

void etcd_name_tool_hang(struct journal *journal, struct failure *f)
{
    enum bug_name bug = bug_of(journal, f);
    if (bug != BUG_COUNT) {
        f->match =
            bug_match_of(bug_at(bug), journal->options.target->version,
                         journal_text(journal, "%s: %s", f->instance, bug_at(bug)->evidence));
    }
}
