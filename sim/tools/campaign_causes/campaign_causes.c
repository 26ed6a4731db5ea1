#include "campaign_causes/campaign_causes.h"

#include "base/json.h"
#include "base/macros.h"
#include "campaign/clock.h"
#include "campaign/new_failures.h"

size_t campaign_causes_count(const struct campaign *c, const struct cause_budget *budget)
{
    return budget->total_ns > 0 ? campaign_count_new_failures(c) : 0;
}

static void examine(struct campaign *c, size_t index, const struct campaign_search *search)
{
    struct mem *mem = search->json->mem;
    const struct new_failure failure = campaign_new_failure(c, index, mem);
    const struct cause_subject subject = {failure.s,  failure.options,   failure.identifier,
                                          failure.db, failure.stored_id, true};
    const struct cause cause = cause_find(search->budget, &subject, search->later, search->wall_ns);
    struct conclusion conclusion = conclusion_unpack(slice_str(failure.conclusion), mem);
    struct buf commands = {.mem = mem};
    struct buf why = {.mem = mem};
    struct json j;
    cause_conclude(&cause, &subject, &conclusion);
    cause_write_commands(&cause, &subject, 0, &commands);
    buf_add_str(search->json, search->json->len > 0 ? "," : "");
    json_init(&j, search->json);
    cause_json(&cause, &subject, &j);
    int err = campaign_revise_failure(c, &failure, &conclusion, buf_cstr(&commands), &why);
    if (err == 0 && failure.db != NULL) {
        buf_clear(&why);
        err = cause_store(&cause, &subject, &failure.finding, &why);
    }
    if (err != 0) {
        messages_warn(search->messages, "the cause was not saved: %s", buf_cstr(&why));
    }
}

void campaign_causes_find(struct campaign *c, const struct campaign_search *search)
{
    const size_t count = campaign_causes_count(c, search->budget);
    const int64_t began_ns = campaign_clock_ns();
    search->budget->jobs = MIN(campaign_options_of(c)->jobs, CAUSE_JOBS_MAX);
    for (size_t i = 0; i < count; i++) {
        struct campaign_search one = *search;
        one.later += count - 1 - i;
        if (one.wall_ns != INT64_MAX) {
            one.wall_ns -= campaign_clock_ns() - began_ns;
        }
        examine(c, i, &one);
    }
}
