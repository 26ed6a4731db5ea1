/* The clients of `load` that hold a lease, a lock or a leadership. */
#include "impl.h"

#include "load/holder.h"

void holder_add_arguments(struct timeline *t, const struct probe *client, struct arguments *args)
{
    const struct load_spec *load = &t->s->loads[client->group];
    /* By default a renewal that gets no answer leaves time for another one. */
    int64_t third_ns = load->ttl_ns / 3 < OP_TIMEOUT_NS ? load->ttl_ns / 3 : OP_TIMEOUT_NS;
    *PUSH(t, *args) = client_timeout_flag(t, load->timeout_ns > 0 ? load->timeout_ns : third_ns);
    *PUSH(t, *args) = journal_text(t->journal, "--hold=%s", scenario_holds[load->hold]);
    *PUSH(t, *args) = journal_text(t->journal, "--key=held-%s", scenario_holds[load->hold]);
    *PUSH(t, *args) = journal_text(t->journal, "--ttl-s=%lld", (long long)(load->ttl_ns / SEC_NS));
    *PUSH(t, *args) = journal_text(t->journal, "--renew-ns=%lld", (long long)load->renew_ns);
}

void holder_printed(struct timeline *t, const struct probe *client, struct slice line)
{
    const char *what = scenario_holds[t->s->loads[client->group].hold];
    bool held = slice_eq_str(line, HOLDER_HELD);
    if ((!held && !slice_starts_with(line, HOLDER_LOST)) || t->journal->phase != RUN_TIMELINE) {
        return;
    }
    *PUSH(t, t->journal->holds) =
        (struct hold_change){journal_now(t->journal), client->group, client->number, held};
    journal_add_row(
        t->journal, ROW_PLAIN, client->name,
        held ? journal_text(t->journal, "holds the %s", what)
             : journal_text(t->journal, "loses the %s: %s", what,
                            journal_copy(t->journal, slice_from(line, strlen(HOLDER_LOST)))));
}
