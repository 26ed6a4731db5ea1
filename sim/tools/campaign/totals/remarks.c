#include "remarks.h"

#include "base/each.h"
#include "base/sort.h"
#include "base/text.h"
#include "etcd_bugs/table.h"
#include "output/left_out.h"
#include "summary/summary_impl.h"
#include "sums_impl.h"

static int compare_stalls(const void *a, const void *b, void *ctx)
{
    const struct stall_sum *x = a;
    const struct stall_sum *y = b;
    (void)ctx;
    if (x->place != y->place) {
        return x->place < y->place ? -1 : 1;
    }
    return strcmp(x->bug, y->bug);
}

static void sort_stalls(struct remarks *r, struct mem *mem)
{
    sort_stable(r->stalls.items, r->stalls.count, sizeof(struct stall_sum), compare_stalls, NULL,
                mem);
}

struct remarks remarks_of(const struct campaign *c, struct mem *mem)
{
    struct buf left_out = {.mem = mem};
    left_out_print(c->options.apps.member.left_out, "warning: ", &left_out);
    struct remarks r = {.has_failed_run = c->failing > 0,
                        .differences = cluster_differences_of(c, mem),
                        .left_out = buf_cstr(&left_out),
                        .holdings = holdings_counts(c),
                        .expected = c->expected};
    memcpy(r.beside_stalls, c->beside_stalls, sizeof(r.beside_stalls));
    ARRAY_EACH (warning, c->warnings) {
        struct buf command = {.mem = mem};
        tell_command(c, &warning->first, "", &command);
        *ARRAY_PUSH(mem, r.stalls) =
            (struct stall_sum){.bug = warning->bug->name,
                               .what = warning->bug->what,
                               .scenario = c->parts.items[warning->first.part].s->name,
                               .part = warning->first.part,
                               .runs = warning->runs,
                               .place = run_place(warning->first.number),
                               .command = buf_cstr(&command)};
    }
    sort_stalls(&r, mem);
    return r;
}

static void add_stall(struct remarks *into, const struct stall_sum *stall, struct mem *mem)
{
    for (size_t i = 0; i < into->stalls.count; i++) {
        struct stall_sum *sum = &into->stalls.items[i];
        if (sum->part == stall->part && strcmp(sum->bug, stall->bug) == 0) {
            const uint64_t runs = sum->runs + stall->runs;
            *sum = stall->place < sum->place ? *stall : *sum;
            sum->runs = runs;
            return;
        }
    }
    *ARRAY_PUSH(mem, into->stalls) = *stall;
}

void remarks_add(struct remarks *into, const struct remarks *other, struct mem *mem)
{
    into->has_failed_run |= other->has_failed_run;
    for (size_t i = 0; i < other->differences.list.count; i++) {
        cluster_difference_merge(&into->differences.list.items[i],
                                 &other->differences.list.items[i], mem);
    }
    holding_counts_merge(&into->holdings, &other->holdings, mem);
    ARRAY_EACH (stall, other->stalls) {
        add_stall(into, stall, mem);
    }
    sort_stalls(into, mem);
    for (size_t i = 0; i < EXPECTATIONS_COUNT; i++) {
        into->beside_stalls[i] += other->beside_stalls[i];
    }
    into->expected += other->expected;
}

static void write_stall(const struct stall_sum *stall, struct buf *out)
{
    buf_printf(out, "etcd showed its known bug %s in ", stall->bug);
    campaign_plural(stall->runs, "run", out);
    buf_printf(out, " of %s, which that scenario accepts: %s", stall->scenario, stall->what);
}

static void tell_stall(const struct stall_sum *stall, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    write_stall(stall, &text);
    tell_labelled(0, "warning: ", buf_cstr(&text), out);
    buf_printf(out, "         again: %s\n", stall->command);
    buf_fini(&text);
}

static void tell_expectations(const struct remarks *r, struct buf *out)
{
    static const char *const words[] = {[EXPECTATIONS_HELD] = "held",
                                        [EXPECTATIONS_UNCHECKED] = "could not all be checked",
                                        [EXPECTATIONS_FAILED] = "failed"};
    struct buf text = {.mem = out->mem};
    for (enum expectations e = EXPECTATIONS_HELD; e < EXPECTATIONS_COUNT; e++) {
        if (r->beside_stalls[e] > 0) {
            buf_printf(&text, "%s %s in ",
                       text.len > 0 ? "," : "despite a known stall of etcd, your expectations",
                       words[e]);
            campaign_plural(r->beside_stalls[e], "run", &text);
        }
    }
    if (text.len > 0) {
        tell_labelled(0, "expected: ", buf_cstr(&text), out);
    }
    buf_fini(&text);
}

void remarks_tell(const struct remarks *r, struct buf *out)
{
    cluster_differences_write(&r->differences, out);
    buf_add_str(out, r->left_out);
    holding_counts_tell(&r->holdings, r->has_failed_run, out);
    ARRAY_EACH (stall, r->stalls) {
        tell_stall(stall, out);
    }
    tell_expectations(r, out);
    if (r->expected > 0) {
        buf_add_str(out, "reproducers: ");
        campaign_plural(r->expected, "run", out);
        buf_add_str(out, " showed bugs that this version is known to have, which do not count\n");
        buf_add_str(out, "             `quorate bugs` lists those bugs\n");
    }
}

void remarks_tell_part(const struct remarks *r, size_t part, struct buf *out)
{
    ARRAY_EACH (stall, r->stalls) {
        if (stall->part == part) {
            buf_add_str(out, "warning: ");
            write_stall(stall, out);
            buf_add_str(out, "\n");
        }
    }
    holding_counts_tell_part(&r->holdings, part, out);
    cluster_difference_write(&r->differences.list.items[part], out);
}

void campaign_tell_remarks(const struct campaign *c, struct buf *out)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct remarks r = remarks_of(c, mem_pool_mem(pool));
    remarks_tell(&r, out);
    mem_pool_free(pool);
}
