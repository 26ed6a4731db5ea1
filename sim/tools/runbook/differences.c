/* How the cases leave the cluster: its versions, and changes that the one without faults lacks. */
#include "base/text.h"
#include "impl.h"

const char *case_versions(const struct runbook_table *table, const struct table_case *c)
{
    struct buf text = {.mem = table->mem};
    struct slice last = {0};
    for (struct slice rest = slice_str(c->versions); rest.len > 0;) {
        const struct slice member = slice_cut(&rest, ' ');
        const struct slice version = slice_cut(&rest, '\n');
        if (text.len > 0 && slice_eq(version, last)) {
            buf_add_str(&text, ", ");
        } else {
            buf_printf(&text, "%s%.*s on ", text.len > 0 ? "; " : "etcd ", (int)version.len,
                       (const char *)version.ptr);
        }
        buf_add_slice(&text, member);
        last = version;
    }
    return text.len > 0 ? buf_cstr(&text) : "no member runs";
}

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
