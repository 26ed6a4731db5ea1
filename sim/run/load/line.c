#include "load/load.h"

#include "base/assert.h"
#include "client/client.h"

const char *load_outcome_name(enum load_outcome outcome)
{
    static const char *const names[] = {"ok", "refused", "unknown"};
    return names[outcome];
}

int load_line_read(struct slice text, struct load_line *line)
{
    struct slice word = slice_cut(&text, ' ');
    *line = (struct load_line){.done = slice_eq_str(word, "done")};
    if ((!line->done && !slice_eq_str(word, "call")) ||
        slice_to_u64(slice_cut(&text, ' '), &line->n) != 0) {
        return ERR_PROTO;
    }
    if (!line->done) {
        line->kind = slice_cut(&text, ' ');
        line->key = slice_cut(&text, ' ');
        line->text = text;
        return 0;
    }
    word = slice_cut(&text, ' ');
    for (int i = LOAD_OK; i <= LOAD_UNKNOWN; i++) {
        if (slice_eq_str(word, load_outcome_name((enum load_outcome)i))) {
            line->outcome = (enum load_outcome)i;
            if (slice_to_i64(slice_cut(&text, ' '), &line->revision) != 0 ||
                slice_to_i64(slice_cut(&text, ' '), &line->create) != 0 ||
                slice_to_i64(slice_cut(&text, ' '), &line->mod) != 0 ||
                slice_to_i64(slice_cut(&text, ' '), &line->version) != 0 ||
                slice_to_u64(slice_cut(&text, ' '), &line->member) != 0) {
                return ERR_PROTO;
            }
            line->text = text;
            return 0;
        }
    }
    return ERR_PROTO;
}

bool load_wanted_take(struct slice *text, struct load_wanted *wanted)
{
    return slice_to_i64(slice_cut(text, ' '), &wanted->at_ns) == 0 &&
           slice_to_u64(slice_cut(text, ' '), &wanted->kind) == 0 && wanted->kind < LOAD_KINDS &&
           slice_to_u64(slice_cut(text, ' '), &wanted->key) == 0 &&
           slice_to_u64(slice_cut(text, ' '), &wanted->bytes) == 0;
}

void load_end_of(struct slice beginning, struct buf *end)
{
    ASSERT(beginning.len > 0 && beginning.ptr[beginning.len - 1] < 0xFF);
    buf_add_slice(end, beginning);
    end->ptr[end->len - 1]++;
}

enum load_outcome load_outcome_of(struct slice error)
{
    /* After these errors of etcd, the request may still be in the log and take effect later. All
     * other errors of etcd mean that the request had no effect. */
    static const char *const open[] = {"etcdserver: request timed out",
                                       "etcdserver: leader changed", "etcdserver: server stopped",
                                       "etcdserver: no leader"};
    static const char etcd[] = "etcdserver: ";
    if (!slice_starts_with(error, etcd)) {
        return LOAD_UNKNOWN;
    }
    for (size_t i = 0; i < sizeof(open) / sizeof(open[0]); i++) {
        if (slice_starts_with(error, open[i])) {
            return LOAD_UNKNOWN;
        }
    }
    return LOAD_REFUSED;
}
