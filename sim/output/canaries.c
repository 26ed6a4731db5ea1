/* The lines of a run about its canaries. */
#include "base/text.h"
#include "impl.h"
#include "journal/canary.h"

void print_canaries(const struct journal *journal, struct buf *out)
{
    for (size_t k = 0; k < journal->s->app_count; k++) {
        const struct app_spec *app = &journal->s->apps[k];
        size_t tries = 0;
        size_t successes = 0;
        if (app_canary(journal, app) == NULL) {
            continue;
        }
        for (size_t i = app->first; i < app->first + app->count; i++) {
            tries += journal->instances[i].canary->tries.count;
            successes += journal->instances[i].canary->successes;
        }
        print_titled("canary",
                     text_printf(journal->mem, "%s: %zu of %zu %s succeeded", app->name, successes,
                                 tries, tries == 1 ? "try" : "tries"),
                     out);
    }
}

static void json_canary(const struct journal *journal, size_t instance, struct json *j)
{
    static const char *const states[] = {[CANARY_NO_CLUSTER] = "no-cluster",
                                         [CANARY_NOT_RUNNING] = "not-running",
                                         [CANARY_FAILS] = "fails",
                                         [CANARY_SUCCEEDS] = "succeeds",
                                         [CANARY_NOT_NEEDED] = "not-needed"};
    const struct canary_record *record = journal->instances[instance].canary;
    const char *failure = NULL;
    for (size_t i = record->tries.count; i-- > 0 && failure == NULL;) {
        failure = record->tries.items[i].failure;
    }
    json_object(j);
    json_key_cstr(j, "application", journal->s->apps[journal->s->instances[instance].app].name);
    json_key_cstr(j, "instance", journal->instances[instance].name);
    json_key_cstr(j, "canary", record->canary.request);
    json_key_cstr(j, "state", states[record->state]);
    json_key_u64(j, "tries", record->tries.count);
    json_key_u64(j, "successes", record->successes);
    if (failure != NULL) {
        json_key_cstr(j, "last_failure", failure);
    }
    json_object_end(j);
}

void json_canaries(const struct journal *journal, struct json *j)
{
    if (journal->options.apps.canaries.count == 0) {
        return;
    }
    json_key_array(j, "canaries");
    for (size_t i = 0; i < journal->instance_count; i++) {
        if (journal->instances[i].canary != NULL) {
            json_canary(journal, i, j);
        }
    }
    json_array_end(j);
}
