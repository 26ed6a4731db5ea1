/* What applications, pods and other clients beside Quorate's own may have done. */
#include "journal/other_clients.h"

#include "base/each.h"

const struct app_requests *others_requests(const struct journal *journal, size_t n)
{
    if (n < journal->instance_count) {
        return &journal->instances[n].requests;
    }
    n -= journal->instance_count;
    return n < journal->pod_commands.count ? &journal->pod_commands.items[n]->requests : NULL;
}

bool others_have_unread_requests(const struct journal *journal)
{
    bool is_unread = journal->options.console != NULL || journal->has_writing_proxy ||
                     !journal_can(journal, HAS_VIRTUAL_TIME) ||
                     (journal->system->lacks & NEEDS_ETCD_API) != 0;
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        is_unread |= others_requests(journal, i)->has_unread_connection;
    }
    return is_unread && has_other_clients(journal);
}

/* `id` is NULL if any member will do. */
static bool may_have_sent(const struct journal *journal, enum call_method method,
                          const member_id_t *id)
{
    if (!has_other_clients(journal)) {
        return false;
    }
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        ARRAY_EACH (request, others_requests(journal, i)->list) {
            if (request->method == method && (id == NULL || request->target == *id)) {
                return true;
            }
        }
    }
    return others_have_unread_requests(journal);
}

bool others_may_have_sent(const struct journal *journal, enum call_method method)
{
    return may_have_sent(journal, method, NULL);
}

bool others_may_have_changed(const struct journal *journal, enum call_method method, member_id_t id)
{
    return may_have_sent(journal, method, &id);
}

bool others_may_have_written(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    if (!has_other_clients(journal)) {
        return false;
    }
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        ARRAY_EACH (request, others_requests(journal, i)->list) {
            if (request->method != APP_CONNECT && method_may_change(request->method) &&
                request->sent_ns <= to_ns && request->end_ns >= from_ns) {
                return true;
            }
        }
    }
    return others_have_unread_requests(journal);
}
