/* Decides under which ID a run is stored, and which stored run it replaces. store.h has the rules.
 */
#include "base/fmt.h"
#include "impl.h"

enum column {
    COLUMN_RUN,
    COLUMN_ID,
    COLUMN_SAME_SCENARIO,
    COLUMN_SAME_OUTCOME,
    COLUMN_SAME_TIMES,
    COLUMN_VERDICT,
    COLUMN_REPEATABLE,
    COLUMN_FIRST_EVENT
};

/* The runs that have the ID ?1, ?1#2 and so on, in this order. If the text of a scenario was not
 * stored, the paths are compared. The hash of a nondeterministic run does not identify it. */
static const char rivals_sql[] =
    "SELECT run, id, CASE WHEN text = '' OR ?2 = '' THEN path = ?3 ELSE text = ?2 END, "
    "verdict = ?4 AND fingerprint = ?5 AND (trace_hash = ?6 OR verdict = 'nondeterministic' AND "
    "NOT EXISTS (SELECT 1 FROM main.event e WHERE e.run = r.run)), "
    "wall_ns = ?7 AND cpu_ns = ?8, verdict, "
    "NOT EXISTS (SELECT 1 FROM main.artifact a WHERE a.run = r.run AND name = 'story'), "
    "(SELECT min(n) FROM main.event e WHERE e.run = r.run) "
    "FROM main.run r WHERE id = ?1 OR (id > ?1 || '#' AND id < ?1 || '$') ORDER BY length(id), id";

static bool is_failure(const char *verdict)
{
    return verdict == NULL || (strcmp(verdict, "pass") != 0 && strcmp(verdict, "stopped") != 0);
}

static void bind(sqlite3_stmt *query, const struct resultdb_newcomer *n)
{
    const struct resultdb_source *source = &n->source;
    char hash[17];
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)source->trace_hash);
    sqlite3_bind_text(query, 1, n->id, -1, SQLITE_TRANSIENT);
    sqlite3_bind_text(query, 2, source->text.len > 0 ? (const char *)source->text.ptr : "",
                      (int)source->text.len, SQLITE_STATIC);
    sqlite3_bind_text(query, 3, source->path, -1, SQLITE_STATIC);
    sqlite3_bind_text(query, 4, source->verdict, -1, SQLITE_STATIC);
    sqlite3_bind_text(query, 5, source->fingerprint, -1, SQLITE_STATIC);
    sqlite3_bind_text(query, 6, hash, -1, SQLITE_TRANSIENT);
    sqlite3_bind_int64(query, 7, n->wall_ns);
    sqlite3_bind_int64(query, 8, n->cpu_ns);
}

enum relation {
    UNRELATED, /* both runs are kept */
    OUTDATED,  /* the stored run is another one, which has not failed */
    REPEATED,  /* it is the same run, with no more of its trace */
    PRESENT    /* it is the same run with more of its trace, or a copy of the same rows */
};

static enum relation relation_of(sqlite3_stmt *row, const struct resultdb_newcomer *n)
{
    int64_t first_event = sqlite3_column_type(row, COLUMN_FIRST_EVENT) == SQLITE_NULL
                              ? RESULTDB_NO_EVENT
                              : sqlite3_column_int64(row, COLUMN_FIRST_EVENT);
    bool copy = sqlite3_column_int(row, COLUMN_SAME_TIMES) != 0;
    if (sqlite3_column_int(row, COLUMN_SAME_SCENARIO) == 0 ||
        sqlite3_column_int64(row, COLUMN_RUN) > n->last_rival) {
        return UNRELATED;
    }
    if (sqlite3_column_int(row, COLUMN_SAME_OUTCOME) != 0 &&
        (copy || sqlite3_column_int(row, COLUMN_REPEATABLE) != 0)) {
        return first_event < n->first_event || (copy && first_event == n->first_event) ? PRESENT
                                                                                       : REPEATED;
    }
    bool says_less = first_event != RESULTDB_NO_EVENT && n->first_event == RESULTDB_NO_EVENT &&
                     !is_failure(n->source.verdict);
    return says_less || is_failure((const char *)sqlite3_column_text(row, COLUMN_VERDICT))
               ? UNRELATED
               : OUTDATED;
}

static void set_numbered_id(struct buf *out, const char *id, unsigned number)
{
    buf_clear(out);
    buf_add_str(out, id);
    if (number > 1) {
        buf_printf(out, "#%u", number);
    }
}

int resultdb_place(struct resultdb *store, const struct resultdb_newcomer *n,
                   struct resultdb_place *place)
{
    if (store->rivals == NULL &&
        sqlite3_prepare_v2(store->db, rivals_sql, -1, &store->rivals, NULL) != SQLITE_OK) {
        return ERR_IO;
    }
    sqlite3_stmt *row = store->rivals;
    enum relation best = UNRELATED;
    unsigned number = 1;
    int step = SQLITE_ROW;
    *place = (struct resultdb_place){.old = 0};
    set_numbered_id(&store->id, n->id, number);
    bind(row, n);
    while (best < REPEATED && (step = sqlite3_step(row)) == SQLITE_ROW) {
        const char *id = (const char *)sqlite3_column_text(row, COLUMN_ID);
        enum relation relation = relation_of(row, n);
        if (relation > best) {
            best = relation;
            *place =
                (struct resultdb_place){sqlite3_column_int64(row, COLUMN_RUN), best == PRESENT};
            set_numbered_id(&store->id, id, 1);
        } else if (best == UNRELATED && strcmp(id, buf_cstr(&store->id)) == 0) {
            set_numbered_id(&store->id, n->id, ++number);
        }
    }
    sqlite3_reset(row);
    return step == SQLITE_ROW || step == SQLITE_DONE ? 0 : ERR_IO;
}
