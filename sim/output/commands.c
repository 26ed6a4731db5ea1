/* The commands of steps, with all that they have printed. */
#include "base/json.h"
#include "impl.h"

const char *command_endless_output(const struct journal *journal, size_t op)
{
    for (size_t i = 0; i < journal->s->step_count; i++) {
        if (journal->steps[i].op == op && journal->steps[i].endless) {
            return journal->steps[i].output;
        }
    }
    return NULL;
}

static void json_command(const struct journal *journal, size_t index, struct json *j)
{
    static const char *const outcomes[] = {"ok", "refused", "unknown"};
    const struct op *op = &journal->ops.items[index];
    bool ended = op->return_ns != NEVER_NS;
    const char *output = ended ? op->result : command_endless_output(journal, index);
    json_object(j);
    json_key(j, "command");
    json_cstr(j, op->arg);
    json_key(j, "time_ns");
    json_i64(j, journal_time(journal, op->call_ns));
    json_key(j, "outcome");
    json_cstr(j, ended ? outcomes[op->outcome] : "running");
    json_key(j, "output");
    json_cstr(j, output != NULL ? output : "");
    json_object_end(j);
}

void json_commands(const struct journal *journal, struct json *j)
{
    json_key(j, "commands");
    json_array(j);
    for (size_t i = 0; i < journal->rows.count; i++) {
        if (journal->rows.items[i].op != SIZE_MAX) {
            json_command(journal, journal->rows.items[i].op, j);
        }
    }
    json_array_end(j);
}
