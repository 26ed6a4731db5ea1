/* Divides the predicted times of "cannot" into those without a quorum and elections. */
#include "base/duration.h"
#include "impl.h"

struct election {
    int64_t from_ns;
    int64_t to_ns;
    const char *words;
};

struct elections {
    struct election *items;
    size_t count;
    size_t cap;
};

static void add_span(struct report *r, struct band *band, struct band_span span)
{
    if (span.to_ns > span.from_ns) {
        *ARRAY_PUSH(r->mem, band->spans) = span;
    }
}

static void divide(struct report *r, struct band *band, const struct elections *elections)
{
    struct band_span *old = band->spans.items;
    size_t count = band->spans.count;
    size_t next = 0;
    memset(&band->spans, 0, sizeof(band->spans));
    for (size_t i = 0; i < count; i++) {
        struct band_span rest = old[i];
        bool cannot = strcmp(rest.state, "cannot") == 0;
        rest.words = cannot ? "no quorum" : NULL;
        for (; cannot && next < elections->count && elections->items[next].from_ns < rest.to_ns;
             next++) {
            const struct election *e = &elections->items[next];
            int64_t from_ns = e->from_ns > rest.from_ns ? e->from_ns : rest.from_ns;
            int64_t to_ns = e->to_ns < rest.to_ns ? e->to_ns : rest.to_ns;
            if (to_ns > from_ns) {
                add_span(r, band,
                         (struct band_span){rest.from_ns, from_ns, rest.state, rest.words});
                add_span(r, band, (struct band_span){from_ns, to_ns, "electing", e->words});
                rest.from_ns = to_ns;
            }
            if (e->to_ns > rest.to_ns) {
                break;
            }
        }
        add_span(r, band, rest);
    }
    mem_free(r->mem, old);
}

void electing_read(struct report_file *file, struct report *r)
{
    struct elections elections = {0};
    sqlite3_stmt *query = NULL;
    /* Files of earlier releases have no such table, and their runs no rows once it is added. Times
     * beyond any simulation are cut, so that differences cannot overflow. */
    bool good =
        sqlite3_prepare_v2(
            file->db,
            "SELECT from_ns, to_ns, min(max(limit_ns, 0), 1e18) FROM electing WHERE run = ? "
            "ORDER BY from_ns, rowid",
            -1, &query, NULL) == SQLITE_OK &&
        sqlite3_bind_int64(query, 1, r->number) == SQLITE_OK;
    while (good && sqlite3_step(query) == SQLITE_ROW) {
        struct buf words = {.mem = r->mem};
        buf_add_str(&words, "electing");
        if (sqlite3_column_type(query, 2) != SQLITE_NULL) {
            int64_t tenths = (sqlite3_column_int64(query, 2) + 100 * MS_NS - 1) / (100 * MS_NS);
            buf_printf(&words, ", must end by %lld.%lld s", (long long)(tenths / 10),
                       (long long)(tenths % 10));
        }
        *ARRAY_PUSH(r->mem, elections) = (struct election){
            sqlite3_column_int64(query, 0), sqlite3_column_int64(query, 1), buf_cstr(&words)};
    }
    sqlite3_finalize(query);
    for (size_t i = 0; i < r->bands.count && elections.count > 0; i++) {
        struct band *band = &r->bands.items[i];
        if (strcmp(band->source, "predicted") == 0 &&
            strcmp(band->service, "serializable-reads") != 0) {
            divide(r, band, &elections);
        }
    }
}
