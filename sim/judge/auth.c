/* Judges the requests of `load` clients, which have no user, while commands of the scenario enable
 * and disable authentication. */
#include "check/auth.h"
#include "base/err.h"
#include "impl.h"

#define LAW "authentication is enabled and disabled in the order of the log (etcd, API: Auth)"

/* Collects the commands `auth enable` and `auth disable` of the run. Returns false if it is not
 * known when one of them took effect. */
static bool collect(const struct journal *journal, struct auth_switch *switches, size_t *count)
{
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        bool enabled = op->key == NULL && strstr(op->arg, "auth enable") != NULL;
        if (!enabled && (op->key != NULL || strstr(op->arg, "auth disable") == NULL)) {
            continue;
        }
        if (op->outcome != LOAD_OK) {
            return false;
        }
        switches[(*count)++] =
            (struct auth_switch){enabled, op->call_ns, op->return_ns, op->create, op->mod + 1};
    }
    return true;
}

void auth_judge(struct journal *journal)
{
    struct auth_switch *switches =
        mem_zalloc(journal->mem, journal->ops.count + 1, sizeof(*switches));
    size_t count = 0;
    bool known = !journal_is_real(journal) && journal->epochs.count == 1 &&
                 collect(journal, switches, &count) && count > 0;
    for (size_t i = 0; known && i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        bool wrote = op->outcome == LOAD_OK && strcmp(op->kind, "put") == 0;
        struct auth_request request = {
            .refused = strstr(op->result, err_text(ERR_ETCD_USER_EMPTY)) != NULL,
            .call_ns = op->call_ns,
            .return_ns = op->return_ns,
            .revision = wrote ? op->revision : 0,
            .serializable = strcmp(op->kind, "get-serializable") == 0};
        if (op->load && !auth_request_is_sound(switches, count, &request)) {
            const char *rule = request.refused ? "refused" : "permitted";
            journal_fail(
                journal, VERDICT_UNSAFE, "auth", rule, "",
                journal_text(journal, "auth: %s\nrule: %s\n%s has no user and %s at revision %lld",
                             rule, LAW, op->client, request.refused ? "was refused" : "has written",
                             (long long)op->revision));
            journal_blame_op(journal, op);
            break;
        }
    }
    mem_free(journal->mem, switches);
}
