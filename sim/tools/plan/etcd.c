/* What differs on stock etcd, from the table of known bugs. A plan that was played on quorated is
 * also corrected by what etcdctl of 3.5 sends. */
#define _GNU_SOURCE /* for strverscmp */
#include "base/each.h"
#include "base/text.h"
#include "etcd_bugs/table.h"
#include "impl.h"
#include "rules/bug_match.h"
#include "target/target.h"

static bool is_since(const struct plan *plan, const char *version)
{
    return plan->version != NULL && strverscmp(plan->version, version) >= 0;
}

static void note(struct plan *plan, const char *text)
{
    *ARRAY_PUSH(plan->mem, plan->notes) = text;
}

int plan_take_target(struct plan *plan, const struct target *target, struct buf *why)
{
    if (target == NULL) {
        return 0;
    }
    if (!target->simulated || !target->etcd) {
        buf_add_str(why, "--on is sim, sim:etcd or sim:etcd=PATH here");
        return ERR_USAGE;
    }
    if (target_tool(target, TOOL_RESTORE, plan->mem) == NULL) {
        buf_printf(why, "the recovery procedures need etcdutl or etcdctl beside %s", target->path);
        return ERR_USAGE;
    }
    plan->target = target;
    plan->version = target->version;
    plan->etcd = true;
    return 0;
}

int plan_take_version(struct plan *plan, const char *text, struct buf *why)
{
    struct slice rest = slice_str(text + (*text == 'v'));
    uint64_t minor = 0;
    uint64_t patch = 0;
    if (!slice_eq_str(slice_cut(&rest, '.'), "3") ||
        slice_to_u64(slice_cut(&rest, '.'), &minor) != 0 || minor < 4 ||
        slice_to_u64(rest, &patch) != 0) {
        buf_printf(why,
                   "--etcd-version is 3.4.0 or later, with three numbers as `etcd --version` "
                   "prints them, not \"%s\"",
                   text);
        return ERR_USAGE;
    }
    plan->version = text_printf(plan->mem, "etcd 3.%llu.%llu", (unsigned long long)minor,
                                (unsigned long long)patch);
    plan->etcd = true;
    return 0;
}

static void note_bugs(struct plan *plan, enum bug_operation operation)
{
    for (size_t i = 0; i < bug_count(); i++) {
        const struct bug *bug = bug_at(i);
        struct buf text = {.mem = plan->mem};
        if (bug->endangers == operation &&
            (plan->version == NULL || bug_affects(bug, plan->version))) {
            buf_printf(&text, "A risk on %s: %s (`quorate explain %s`).",
                       plan->version != NULL ? plan->version : "some versions of etcd", bug->what,
                       bug->name);
            note(plan, buf_cstr(&text));
        }
    }
}

static void advise_member_list(struct plan *plan)
{
    for (size_t i = 0;
         i < plan->services.count && plan->target == NULL && is_since(plan, "etcd 3.5"); i++) {
        if (strcmp(plan->services.items[i].name, SERVICE_MEMBER_LIST) == 0) {
            plan->services.items[i] = (struct plan_service){.name = SERVICE_MEMBER_LIST};
        }
    }
    if (plan->version == NULL) {
        note(plan, "Versions of etcd differ here; --on sim:etcd=PATH simulates yours.");
    }
    if (plan->version == NULL || is_since(plan, "etcd 3.5")) {
        note(plan,
             "From 3.5 on, `member list` and --cluster need a quorum. `endpoint status` needs "
             "none, nor does /members at the peer URL of a running member.");
    }
    if (is_since(plan, "etcd 3.6")) {
        note(plan, "`member list --consistency=s` needs no quorum either.");
    }
}

static void advise_restore(struct plan *plan)
{
    bool bumps = is_since(plan, is_since(plan, "etcd 3.5") ? "etcd 3.5.10" : "etcd 3.4.27");
    if (plan->version == NULL) {
        return;
    }
    const char *text = text_printf(
        plan->mem, "Restore with `%s snapshot restore%s",
        is_since(plan, "etcd 3.5") ? "etcdutl" : "etcdctl",
        bumps ? " --bump-revision 1000000000 --mark-compacted`, or watchers can miss events."
              : "`, and restart all watchers, or they can miss events.");
    note(plan, text);
}

/* True if a step of some order removes a voter from a cluster of two. */
static bool removes_one_of_two(const struct plan *plan)
{
    for (size_t i = 0; i < plan->orders.count; i++) {
        const struct plan_order *order = &plan->orders.items[i];
        for (size_t k = 0; k < order->count; k++) {
            const struct plan_row *before = k > 0 ? &order->rows[k - 1] : &plan->before;
            if (before->result.voters == 2 && order->rows[k].result.voters == 1) {
                return true;
            }
        }
    }
    return false;
}

/* True if an addition was refused although the running voters are a quorum of the larger cluster.
 */
static bool depends_on_version(const struct plan *plan)
{
    ARRAY_EACH (order, plan->orders) {
        for (const struct plan_row *row = order->rows; row < order->rows + order->count; row++) {
            if (state_adds(row->step) && row->result.up > (row->result.voters + 1) / 2 &&
                strcmp(row->result.error, err_text(ERR_ETCD_UNHEALTHY)) == 0) {
                return true;
            }
        }
    }
    return false;
}

void etcd_advise(struct plan *plan)
{
    if (plan->version == NULL && depends_on_version(plan)) {
        note(plan, "Newer versions of etcd add a member in this state; pass --etcd-version.");
    }
    if (plan->services.count > 0) {
        advise_member_list(plan);
        note_bugs(plan, OPERATION_FORCE_NEW_CLUSTER);
        advise_restore(plan);
    }
    if (removes_one_of_two(plan)) {
        note_bugs(plan, OPERATION_REMOVE_ONE_OF_TWO);
    }
    if (plan->lax && plan->before.result.voters == 1 && plan->orders.count > 0) {
        note_bugs(plan, OPERATION_REMOVE_LAST_VOTER);
    }
}
