/* Counts the known bugs of etcd that are only warnings, and what has become of the user's
 * expectations in all runs with a known stall. */
#include "base/each.h"
#include "base/text.h"
#include "etcd_bugs/table.h"
#include "journal/accepted.h"
#include "totals_impl.h"

static void add_warning(struct campaign *c, uint64_t number, const struct bug *bug)
{
    for (size_t i = 0; i < c->warnings.count; i++) {
        if (c->warnings.items[i].bug == bug &&
            c->warnings.items[i].first.part == number_part(c, number)) {
            c->warnings.items[i].runs++;
            return;
        }
    }
    *ARRAY_PUSH(c->mem, c->warnings) = (struct stall_warning){
        bug, 1, {.number = number, .part = number_part(c, number), .seed = number_seed(c, number)}};
}

void stalls_add(struct campaign *c, uint64_t number, const struct run_summary *sum)
{
    c->beside_stalls[sum->expectations] += sum->has_known_stall;
    for (struct slice rest = slice_str(sum->warnings); rest.len > 0;) {
        struct slice name = slice_cut(&rest, ',');
        for (size_t i = 0; i < bug_count(); i++) {
            if (slice_eq_str(name, bug_at(i)->name)) {
                add_warning(c, number, bug_at(i));
            }
        }
    }
}

void stalls_json(const struct campaign *c, struct json *j)
{
    json_key_array(j, "warnings");
    ARRAY_EACH (warning, c->warnings) {
        json_object(j);
        json_key_cstr(j, "bug", warning->bug->name);
        json_key_u64(j, "runs", warning->runs);
        json_key_cstr(j, "scenario", c->parts.items[warning->first.part].s->name);
        json_key_u64(j, "seed", warning->first.seed);
        json_object_end(j);
    }
    json_array_end(j);
    json_key_object(j, "expectations_beside_stalls");
    for (enum expectations e = EXPECTATIONS_NONE; e < EXPECTATIONS_COUNT; e++) {
        json_key_u64(j, expectations_name(e), c->beside_stalls[e]);
    }
    json_object_end(j);
}
