/* What the cases have changed in the cluster, where that is not what the one without faults has. */
#include "base/text.h"
#include "impl.h"

static bool end_alike(const struct table_case *a, const struct table_case *b)
{
    return a->difference.shape == b->difference.shape &&
           a->difference.unread == b->difference.unread;
}

bool case_has_other_difference(const struct runbook_table *table, const struct table_case *c)
{
    for (const struct table_case *earlier = table->cases.items; earlier < c; earlier++) {
        if (end_alike(earlier, c)) {
            return false;
        }
    }
    /* If a case only leaves a member down, its finding says so. */
    return c->difference.shape != 0 &&
           c->difference.shape != table->cases.items[0].difference.shape;
}

const char *table_cases_with_difference(const struct runbook_table *table,
                                        const struct table_case *first)
{
    struct buf names = {.mem = table->mem};
    ARRAY_EACH (c, table->cases) {
        if (end_alike(c, first)) {
            buf_printf(&names, "%s%s", text_comma(names.len), c->name);
        }
    }
    return buf_cstr(&names);
}
