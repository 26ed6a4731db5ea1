/* Writes an order as a shell script. */
#include "base/hash.h"
#include "base/text.h"
#include "impl.h"

/* Returns the word by which the script finds a member in the member list. jq and JavaScript round
 * large IDs to 17 digits, so an ID that ends in zeros is not trusted. */
static const char *key_of(const struct plan *plan, const struct plan_member *m)
{
    uint64_t id = 0;
    bool exact = m->id != NULL && slice_hex_to_u64(slice_str(m->id), &id) == 0 && id % 10 != 0;
    if (!exact && m->peer_url != NULL) {
        return mem_strdup(plan->mem, m->peer_url, strcspn(m->peer_url, ","));
    }
    return m->id != NULL ? m->id : m->name;
}

/* Appends the command of a step. `learner` is true if its member is a learner after the step. URLs
 * contain no quotes (read.c). */
static void add_step(const struct plan *plan, struct plan_step step, bool learner, struct buf *out)
{
    const char *option = state_option(step.verb);
    const struct plan_member *m = &plan->members[step.member];
    if (state_adds(step)) {
        buf_add_str(out, "change add ");
        text_shell_word(out, m->name);
        buf_printf(out, " --peer-urls='%s'%s%s", m->peer_url, *option != '\0' ? " " : "", option);
    } else if (step.verb == PLAN_START) {
        buf_add_str(out, "wait_for ");
        text_shell_word(out, m->name);
        buf_printf(out, " '%s' %s", key_of(plan, m), learner ? "true" : "false");
    } else {
        buf_add_str(out, step.verb == PLAN_REMOVE ? "remove " : "promote ");
        text_shell_word(out, key_of(plan, m));
    }
    buf_add_str(out, "\n");
}

/* Appends the test of the member list that succeeds once the step has taken effect. */
static void add_effect(const struct plan *plan, struct plan_step step, bool learner,
                       struct buf *out)
{
    const char *test = "is_voter";
    if (state_adds(step)) {
        test = "is_listed";
    } else if (step.verb == PLAN_REMOVE) {
        test = "is_gone";
    } else if (learner) {
        test = "is_started";
    }
    buf_printf(out, "%s ", test);
    text_shell_word(out, key_of(plan, &plan->members[step.member]));
}

static void add_steps(const struct plan *plan, const struct plan_order *order, struct buf *out)
{
    const struct plan_result *before = &plan->before.result;
    struct plan_state state = plan->now;
    for (size_t i = 0; i < order->count; i++) {
        struct plan_step step = order->rows[i].step;
        state_step(&state, step);
        bool learner = state.role[step.member] == PLAN_LEARNER;
        buf_printf(out, "\nif is_due %zu ", i + 1);
        add_effect(plan, step, learner, out);
        buf_printf(out, "; then\n    check %zu %zu\n    ", before->voters, before->up);
        add_step(plan, step, learner, out);
        buf_add_str(out, "fi\n");
        before = &order->rows[i].result;
    }
    buf_printf(out, "\ncheck %zu %zu\nfinish\n", before->voters, before->up);
}

void plan_script(const struct plan *plan, const struct plan_order *order, struct buf *out)
{
    struct buf steps = {.mem = plan->mem};
    add_steps(plan, order, &steps);
    buf_add_str(out, "#!/bin/sh\n# Written by `quorate plan`, which found this order to be the "
                     "safest:\n");
    for (size_t i = 0; i < order->count; i++) {
        buf_add_str(out, "#   ");
        plan_step_words(plan, order->rows[i].step, out);
        buf_add_str(out, "\n");
    }
    buf_add_str(out, "# The script checks the cluster before each step, and stops if it is not as "
                     "planned.\n# Run it again in the same directory to continue.\n");
    buf_printf(out, "set -euf\nctl=${ETCDCTL:-%s}\nprogress=./quorate-plan-%06x.progress\n",
               order->way == PLAN_WAY_AUTO ? "quoratectl" : "etcdctl",
               (unsigned)(hash64(steps.ptr, steps.len, 0) & 0xffffff));
    buf_add_str(out, plan_functions);
    buf_add_slice(out, buf_slice(&steps));
}
