#include "base/each.h"
#include "journal/canary.h"

struct canary_spans canary_spans_of(const struct journal *journal, size_t instance)
{
    const struct canary_record *record = journal->instances[instance].canary;
    struct canary_spans spans = {0};
    struct canary_span *last = NULL;
    if (record == NULL) {
        return spans;
    }
    ARRAY_EACH (try, record->tries) {
        if (try->to_ns == INT64_MAX) {
            continue;
        }
        const bool continues = last != NULL && last->to_ns == try->idle_ns;
        if (continues) {
            last->to_ns = try->from_ns;
        }
        if (!continues || (last->failure == NULL) != (try->failure == NULL)) {
            last = ARRAY_PUSH(journal->mem, spans);
            *last = (struct canary_span){.from_ns = try->from_ns, .failure = try->failure};
        }
        last->to_ns = try->to_ns;
    }
    return spans;
}
