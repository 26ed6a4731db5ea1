/* The commands of steps, with all that they have printed. */
#include "arrivals.h"
#include "base/json.h"
#include "impl.h"
#include "journal/call_parts.h"

#define STEP_CALLS_MAX 200

const char *command_endless_output(const struct journal *journal, size_t op)
{
    for (size_t i = 0; i < journal->s->step_count; i++) {
        if (journal->steps[i].op == op && journal->steps[i].endless) {
            return journal->steps[i].output;
        }
    }
    return NULL;
}

size_t command_next_call(const struct journal *journal, size_t op, size_t from)
{
    const struct call_client *client = NULL;
    for (size_t i = 0; i < journal->s->step_count && client == NULL; i++) {
        const struct action *action = &journal->s->steps[i].action;
        bool has_calls = action->kind == ACTION_CTL && action->ctl.script != NULL;
        client = has_calls && journal->steps[i].op == op ? journal->steps[i].client : NULL;
    }
    if (client == NULL) {
        return SIZE_MAX;
    }
    int64_t end_ns = journal->ops.items[op].return_ns;
    for (size_t i = from > client->calls_before ? from : client->calls_before;
         i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (end_ns != NEVER_NS && call->queued_ns > end_ns) {
            break;
        }
        if (call->route->client == client && call->sent_order != CALL_NONE) {
            return i;
        }
    }
    return SIZE_MAX;
}

void commands_write_calls(const struct journal *journal, struct buf *out)
{
    for (size_t step = 0; step < journal->s->step_count; step++) {
        size_t op = journal->steps[step].op;
        size_t i = op != SIZE_MAX ? command_next_call(journal, op, 0) : SIZE_MAX;
        for (size_t n = 0; i != SIZE_MAX && n < STEP_CALLS_MAX; n++) {
            const struct call *call = &journal->calls.calls.items[i];
            int64_t end_ns = call->end != CALL_END_NONE ? call->end_ns : journal->end_ns;
            bool answered = call->end == CALL_END_OK || call->first_message != CALL_NONE;
            buf_printf(out, "%zu\t%lld\t%lld\t%s\n", op + 1,
                       (long long)journal_time(journal, call->sent_ns),
                       (long long)journal_time(journal, end_ns),
                       call_is_refused(call) || call->status == GRPC_RESOURCE_EXHAUSTED ? "refused"
                       : answered && call->end != CALL_END_ERROR                        ? "ok"
                                                                 : "unknown");
            i = command_next_call(journal, op, i + 1);
        }
    }
}

static void json_responses(const struct journal *journal, const struct arrivals *arrivals,
                           size_t op, struct json *j)
{
    struct buf text = {.mem = journal->mem};
    json_key_array(j, "responses");
    for (size_t i = arrivals->of_op[op].first; i <= arrivals->of_op[op].last; i++) {
        const struct arrival *arrival = &arrivals->list.items[i];
        if (arrival->op == op) {
            buf_clear(&text);
            arrival_write(journal, arrival, &text);
            json_object(j);
            json_key_i64(j, "time_ns", journal_time(journal, arrival->message->at_ns));
            json_key_cstr(j, "text", buf_cstr(&text));
            json_object_end(j);
        }
    }
    json_array_end(j);
    buf_fini(&text);
}

static void json_command(const struct journal *journal, const struct arrivals *arrivals,
                         const struct row *row, struct json *j)
{
    static const char *const outcomes[] = {"ok", "refused", "unknown"};
    const struct op *op = &journal->ops.items[row->op];
    bool ended = op->return_ns != NEVER_NS;
    const char *output = ended ? op->result : command_endless_output(journal, row->op);
    json_object(j);
    json_key_cstr(j, "command", op->arg);
    json_key_i64(j, "time_ns", journal_time(journal, op->call_ns));
    json_key_cstr(j, "outcome", ended ? outcomes[op->outcome] : "running");
    json_key_cstr(j, "output", output != NULL ? output : "");
    if (row->printed != NULL) {
        json_key_cstr(j, "further_output", row->printed);
    }
    if (arrivals->of_op[row->op].count > 0) {
        json_responses(journal, arrivals, row->op, j);
    }
    json_object_end(j);
}

void json_commands(const struct journal *journal, struct json *j)
{
    struct arrivals arrivals = arrivals_of(journal);
    json_key_array(j, "commands");
    for (size_t i = 0; i < journal->rows.count; i++) {
        if (journal->rows.items[i].op != SIZE_MAX) {
            json_command(journal, &arrivals, &journal->rows.items[i], j);
        }
    }
    json_array_end(j);
    arrivals_fini(&arrivals, journal);
}
