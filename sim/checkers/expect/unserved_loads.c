/* Finds groups of `load` that a working cluster has never served. The other rules accept each of
 * their refusals if it is right, as it is for a client that does not log in. But whatever the
 * scenario needed their requests for has not happened. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/attempts.h"
#include "journal/call_parts.h"
#include "scenario/command.h"

struct group_calls {
    bool is_served;
    size_t chances;
    const struct call *last; /* that had a chance */
};

static bool had_chance(const struct journal *journal, const struct call *call)
{
    if (call->end_ns < call->queued_ns || call->end_ns >= journal->end_ns) {
        return false;
    }
    const struct oracle_sample *sample = journal_sample_at(journal, call->queued_ns);
    int64_t margin_ns = MAX(RETRY_NS, journal->oracle.bound_ns);
    return sample != NULL && sample->answer.writes == ORACLE_SOUND &&
           !is_near_fault(journal, call->queued_ns, margin_ns) &&
           !is_near_fault(journal, call->end_ns, margin_ns) && call->status != GRPC_DATA_LOSS &&
           !call_has_error(call, ERR_ETCD_NO_SPACE, journal->mem);
}

static void note_served(const struct journal *journal, struct group_calls *groups)
{
    ARRAY_EACH (op, journal->ops) {
        if (op->load && op_got_service(op)) {
            groups[op->group].is_served = true;
        }
    }
    /* A request of several calls may have failed after some of them. */
    ARRAY_EACH (call, journal->calls.calls) {
        const struct call_client *client = call->route->client;
        if (client->source == SOURCE_LOAD && call->end == CALL_END_OK &&
            call->method != METHOD_AUTHENTICATE && call->method != METHOD_WATCH) {
            groups[client->group].is_served = true;
        }
    }
}

static void count_chances(const struct journal *journal, struct group_calls *groups)
{
    ARRAY_EACH (call, journal->calls.calls) {
        const struct call_client *client = call->route->client;
        struct group_calls *group = client->source == SOURCE_LOAD ? &groups[client->group] : NULL;
        if (group != NULL && !group->is_served && call->end != CALL_END_OK &&
            had_chance(journal, call)) {
            group->chances++;
            group->last = call;
        }
    }
}

/* True if the seed may have picked what is refused: invalid requests, or authentication. */
static bool may_be_unlucky(const struct journal *journal)
{
    const struct scenario *s = journal->s;
    bool may = recording_is_exempt(journal, RULE_KIND_SERVED);
    for (size_t i = 0; i < s->load_count * LOAD_OPS; i++) {
        may |=
            s->loads[i / LOAD_OPS].mix[i % LOAD_OPS] > 0 && workload_has(i % LOAD_OPS, WORK_SEEDED);
    }
    for (size_t i = 0; i < s->step_count; i++) {
        const struct step *step = &s->steps[i];
        /* The nemesis writes this command without flags. */
        may |= step->drawn && ctl_action_is(&step->action.ctl, "auth", "enable") &&
               step->action.ctl.word_count == 2;
    }
    return may;
}

static const char *describe_group(struct journal *journal, const struct load_spec *load,
                                  const struct group_calls *group)
{
    bool needs_user = call_has_error(group->last, ERR_ETCD_USER_EMPTY, journal->mem);
    return text_printf(journal->mem,
                       "no request of %s succeeded, although %zu met a working cluster%s",
                       load->name, group->chances,
                       needs_user ? "; let the group log in with `user: NAME:PASSWORD`" : "");
}

static void fail_group(struct journal *journal, const struct load_spec *load,
                       const struct group_calls *group)
{
    struct buf error = {.mem = journal->mem};
    const char *got = text_copy_slice(journal->mem, call_bytes_read(group->last->answer, &error));
    buf_fini(&error);
    fail_unserved(journal, load->name, load->at, describe_group(journal, load, group), got);
}

void check_load_groups(struct journal *journal)
{
    const struct scenario *s = journal->s;
    if (s->load_count == 0 || s->swarm) {
        return; /* each seed has other groups, so check_requests follows their kinds of requests */
    }
    struct group_calls *groups = mem_zalloc(journal->mem, s->load_count, sizeof(*groups));
    const bool is_drawn = may_be_unlucky(journal);
    note_served(journal, groups);
    count_chances(journal, groups);
    for (size_t i = 0; i < s->load_count && !rule_has_failed(journal, RULE_KIND_SERVED); i++) {
        if (attempts_may_fail(journal, i)) {
            continue;
        }
        if (!is_drawn && groups[i].chances >= REQUEST_CHANCES) {
            fail_group(journal, &s->loads[i], &groups[i]);
        } else {
            add_evidence(
                journal,
                text_printf(journal->mem, "a request of %s that succeeds", s->loads[i].name),
                groups[i].is_served, groups[i].chances);
        }
    }
    mem_free(journal->mem, groups);
}
