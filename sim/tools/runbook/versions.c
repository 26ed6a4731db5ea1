/* The versions of etcd that the members run at the end of a case. */
#include "base/text.h"
#include "impl.h"
#include "journal/servers.h"

void versions_describe(const struct journal *journal, struct buf *out)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        const char *version = journal_final_version(journal, i);
        if (version != NULL) {
            buf_printf(out, "%s%c%s%c", journal->members[i].spec->name, 0,
                       version + strlen("etcd "), 0);
        }
    }
    buf_add_u8(out, '\0');
}

void case_take_versions(struct runbook_table *table, struct table_case *c, struct slice *rest)
{
    c->versions.count = 0;
    for (struct slice name; (name = slice_cut(rest, '\0')).len > 0;) {
        const struct slice version = slice_cut(rest, '\0');
        *ARRAY_PUSH(table->mem, c->versions) = (struct member_version){
            text_copy_slice(table->mem, name), text_copy_slice(table->mem, version)};
    }
}

const char *case_versions(const struct runbook_table *table, const struct table_case *c)
{
    struct buf text = {.mem = table->mem};
    const char *last = NULL;
    ARRAY_EACH (one, c->versions) {
        if (last != NULL && strcmp(last, one->version) == 0) {
            buf_printf(&text, ", %s", one->member);
        } else {
            buf_printf(&text, "%s%s on %s", last != NULL ? "; " : "etcd ", one->version,
                       one->member);
        }
        last = one->version;
    }
    return last != NULL ? buf_cstr(&text) : "no member runs";
}
