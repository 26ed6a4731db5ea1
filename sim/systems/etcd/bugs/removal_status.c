/* A member panics at a Status request that it serves between applying its own removal and stopping.
 * Quorate polls with Status too. It avoids that after a removal by one of its clients, but not
 * after one by an application, and a request can wait in a paused process. */
#include "base/text.h"
#include "evidence.h"
#include "journal/app_requests.h"
#include "journal/call_parts.h"
#include "journal/other_clients.h"

static bool may_be_removed(const struct journal *journal, member_id_t id)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_MEMBER_REMOVE && call->sent_order != CALL_NONE &&
            !call_is_refused(call) && target_of(journal, call) == id) {
            return true;
        }
    }
    return others_may_have_sent(journal, METHOD_MEMBER_REMOVE);
}

static bool has_panicked_as_removed(const struct journal *journal, const struct member_view *m)
{
    return m->last_lines != NULL && mentions(m->last_lines, "panic: failed to find local ID") &&
           mentions(m->last_lines, ").IsLocalMemberLearner(") &&
           may_be_removed(journal, m->ended_as);
}

/* True if a client has sent a Status to the member's last process, and has got no response. */
static bool has_client_asked(const struct journal *journal, const struct member_view *m)
{
    const struct incident *process = incident_during(journal->incidents, INCIDENT_PROCESS, m->index,
                                                     journal_now(journal), journal_now(journal));
    int64_t since_ns = process != NULL ? process->from_ns : INT64_MIN;
    ARRAY_EACH (call, journal->calls.calls) {
        enum call_source source = call->route->client->source;
        if (call->method == METHOD_STATUS && call->sent_order != CALL_NONE &&
            call->end != CALL_END_OK && call->end_ns >= since_ns && source != SOURCE_SETTLE &&
            source != SOURCE_AUDIT && may_have_served(journal, call, m->index)) {
            return true;
        }
    }
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        ARRAY_EACH (request, others_requests(journal, i)->list) {
            if (request->method == METHOD_STATUS && request->end_ns >= since_ns &&
                (request->result == APP_PENDING || request->result == APP_FAILED) &&
                strcmp(request->member, m->spec->name) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* True if the panic was in a Status request, and no client was seen to have one open. */
static bool may_be_poll(const struct journal *journal, const struct member_view *m)
{
    return mentions(m->last_lines, "maintenanceServer).Status(") && !has_client_asked(journal, m);
}

bool etcd_crashed_at_poll(const struct journal *journal, size_t member)
{
    const struct member_view *m = &journal->members[member];
    return has_panicked_as_removed(journal, m) && may_be_poll(journal, m) &&
           !others_have_unread_requests(journal);
}

struct bug_match match_removal_status(const struct bug *bug, struct journal *journal,
                                      const struct symptom *s)
{
    const struct member_view *m = s->failure->exited;
    if (m == NULL || !has_panicked_as_removed(journal, m)) {
        return NO_MATCH;
    }
    const char *doubt = may_be_poll(journal, m) ? "; not all clients' requests can be read, so "
                                                  "the request may have been Quorate's own poll"
                                                : "";
    return etcd_match(
        journal, bug, m->index, s->failure->time_ns,
        text_printf(journal->mem, "on %s, %s%s", m->spec->name, bug->evidence, doubt));
}
