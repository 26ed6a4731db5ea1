/* Reads the rows of a results file. */
#include "impl.h"

#include "base/each.h"
#include "base/text.h"
#include "resultdb/added_flags.h"
#include "resultdb/read.h"
#include "scenario/printed_command.h"

/* Maximum number of rows read by one query; a figure or page could not show more. */
#define ROWS_MAX 1000000

struct reading {
    struct report *r;
    struct report_file *file;
    sqlite3_stmt *query;
    size_t rows;
    int err;
};

int report_open(const char *path, struct mem *mem, struct report_file **out, struct buf *why)
{
    sqlite3 *db = NULL;
    const int err = resultdb_open_read_only(path, &db, why);
    *out = NULL;
    if (err == 0) {
        *out = mem_alloc(mem, sizeof(**out));
        **out = (struct report_file){.mem = mem, .db = db, .owns_db = true, .path = path};
    }
    return err;
}

struct report_file *report_share(const struct report_file *file, struct mem *mem)
{
    struct report_file *shared = mem_alloc(mem, sizeof(*shared));
    *shared = (struct report_file){.mem = mem, .db = file->db, .path = file->path};
    return shared;
}

void report_close(struct report_file *file)
{
    if (file != NULL) {
        sqlite3_close(file->owns_db ? file->db : NULL);
        mem_free(file->mem, file);
    }
}

void report_write_added_flags(const struct report_file *file, int64_t run, struct buf *out)
{
    const struct added_flags added = resultdb_read_added_flags(file->db, run);
    added_flags_write_for_run(&added, out);
}

sqlite3_stmt *rows_of(struct report_file *file, const char *sql, int64_t run)
{
    sqlite3_stmt *query = NULL;
    if (sqlite3_prepare_v2(file->db, sql, -1, &query, NULL) == SQLITE_OK) {
        sqlite3_bind_int64(query, 1, run);
    }
    return query;
}

bool rows_next(sqlite3_stmt *query)
{
    const bool found = query != NULL && sqlite3_step(query) == SQLITE_ROW;
    if (!found) {
        sqlite3_finalize(query);
    }
    return found;
}

const char *rows_text(sqlite3_stmt *query, int column)
{
    const char *text = (const char *)sqlite3_column_text(query, column);
    return text != NULL ? text : "";
}

const char *rows_copy(sqlite3_stmt *query, int column, struct mem *mem)
{
    return text_copy(mem, rows_text(query, column));
}

static void begin(struct reading *g, const char *sql)
{
    g->query = NULL;
    g->rows = 0;
    if (g->err != 0) {
        return;
    }
    if (sqlite3_prepare_v2(g->file->db, sql, -1, &g->query, NULL) != SQLITE_OK ||
        sqlite3_bind_int64(g->query, 1, g->r->number) != SQLITE_OK) {
        g->err = ERR_FORMAT;
    }
}

/* Advances to the next row. At the end, or after an error, frees the query and returns false. */
static bool next(struct reading *g)
{
    int result = g->err == 0 ? sqlite3_step(g->query) : SQLITE_DONE;
    if (result == SQLITE_ROW && g->rows++ < ROWS_MAX) {
        return true;
    }
    if (result != SQLITE_DONE && result != SQLITE_ROW) {
        g->err = ERR_IO;
    }
    sqlite3_finalize(g->query);
    return false;
}

static const char *text(struct reading *g, int column)
{
    return text_copy(g->r->mem, rows_text(g->query, column));
}

static int64_t number(struct reading *g, int column)
{
    return sqlite3_column_int64(g->query, column);
}

/* Reads a time; NEVER_NS for NULL. Values beyond any simulation are cut, so that differences cannot
 * overflow. */
static int64_t when(struct reading *g, int column)
{
    int64_t ns = number(g, column);
    if (sqlite3_column_type(g->query, column) == SQLITE_NULL) {
        return NEVER_NS;
    }
    return ns > TIME_MAX_NS ? TIME_MAX_NS : ns < -TIME_MAX_NS ? -TIME_MAX_NS : ns;
}

/* Reads a time from a column that the schema declares NOT NULL. */
static int64_t clock_of(struct reading *g, int column)
{
    int64_t ns = when(g, column);
    return ns == NEVER_NS ? 0 : ns;
}

static bool read_summary(struct reading *g)
{
    struct summary *s = &g->r->sum;
    bool found = false;
    begin(g, "SELECT id, scenario, seed, build, path, text, knobs, verdict, fingerprint, reason, "
             "trace_hash, events, ops, ops_ok, ops_refused, ops_unknown, sim_ns, wall_ns, cpu_ns, "
             "bound_ns, must_ns, cannot_ns, may_ns FROM run WHERE run = ?");
    while (next(g)) {
        const char **texts[] = {&s->id,          &s->scenario, NULL,          &s->build,
                                &s->path,        &s->text,     &s->knobs,     &s->verdict,
                                &s->fingerprint, &s->reason,   &s->trace_hash};
        int64_t *numbers[] = {&s->events,      &s->ops,     &s->ops_ok,    &s->ops_refused,
                              &s->ops_unknown, &s->sim_ns,  &s->wall_ns,   &s->cpu_ns,
                              &s->bound_ns,    &s->must_ns, &s->cannot_ns, &s->may_ns};
        for (int i = 0; i < 11; i++) {
            if (texts[i] != NULL) {
                *texts[i] = text(g, i);
            }
        }
        s->seed = number(g, 2);
        for (int i = 0; i < 12; i++) {
            *numbers[i] = number(g, 11 + i);
        }
        found = true;
    }
    return found;
}

static void read_command(struct reading *g)
{
    struct summary *s = &g->r->sum;
    const struct run_inputs inputs = resultdb_read_inputs(g->file->db, g->r->number, g->r->mem);
    struct buf out = {.mem = g->r->mem};
    struct buf replay = {.mem = g->r->mem};
    begin(g, "SELECT knobs ->> 'server', knobs ->> 'not_done', "
             "json_remove(knobs, '$.not_done', '$.reach', '$.files', '$.text_checksum', "
             "'$.added_flags'), (SELECT count(*) FROM run) = 1 FROM run WHERE run = ? AND "
             "json_valid(knobs)");
    bool is_only_run = false;
    s->server = "";
    s->not_done = "";
    while (next(g)) {
        s->server = inputs.on != NULL ? text(g, 0) : "";
        s->not_done = text(g, 1);
        s->knobs = text(g, 2);
        is_only_run = number(g, 3) != 0;
    }
    s->added_flags = resultdb_read_added_flags(g->file->db, g->r->number);
    s->unmodified = inputs.on != NULL;
    s->real = s->unmodified && !slice_starts_with(slice_str(inputs.on), "sim:");
    s->clock = s->real ? "real time" : "simulated time";
    resultdb_run_command(s->path, s->scenario, (uint64_t)s->seed, &inputs, s->verdict, &out);
    printed_command_write(&(struct printed_command){.verb = "replay",
                                                    .db = g->file->path,
                                                    .run = is_only_run ? NULL : s->id,
                                                    .options = " --verbose",
                                                    .inputs = &inputs},
                          &replay);
    s->replay_command = *s->text != '\0' ? buf_cstr(&replay) : "";
    s->command = buf_cstr(&out);
}

static void read_steps(struct reading *g)
{
    begin(g, "SELECT n, line, label, title, fired_ns, finished_ns, expected, got, "
             "coalesce(met, -1) FROM step WHERE run = ? ORDER BY n");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->steps) =
            (struct step_row){number(g, 0), number(g, 1), text(g, 2), text(g, 3),  when(g, 4),
                              when(g, 5),   text(g, 6),   text(g, 7), number(g, 8)};
    }
}

static void read_ops(struct reading *g)
{
    begin(g, "SELECT client, kind, arg, outcome, result, call_ns, return_ns, n FROM op "
             "WHERE run = ? AND client = 'ctl' ORDER BY n");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->commands) =
            (struct op_row){text(g, 0), text(g, 1), text(g, 2), text(g, 3),
                            text(g, 4), when(g, 5), when(g, 6), number(g, 7)};
    }
    begin(g, "SELECT client, kind, sum(outcome = 'ok'), sum(outcome = 'refused'), "
             "sum(outcome = 'unknown' AND return_ns IS NOT NULL), "
             "coalesce(max(return_ns - call_ns), -1), sum(return_ns IS NULL) FROM op "
             "WHERE run = ? GROUP BY client, kind ORDER BY min(n)");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->op_counts) =
            (struct op_count){text(g, 0),   text(g, 1),   number(g, 2), number(g, 3),
                              number(g, 4), number(g, 5), number(g, 6)};
    }
}

static void add_change(struct report *r, int64_t time_ns, enum change_kind kind, const char *member)
{
    if (time_ns != NEVER_NS) {
        *ARRAY_PUSH(r->mem, r->changes) =
            (struct change){.time_ns = time_ns, .kind = kind, .member = member};
    }
}

static bool fault_ends_process(const char *kind)
{
    return strcmp(kind, "stop") == 0 || strcmp(kind, "crash") == 0 ||
           strcmp(kind, "power-off") == 0;
}

/* The faults stop, crash and power-off end when the process of the member starts again. */
static void add_end(struct report *r, const struct fault_row *f, const char *members,
                    int64_t time_ns)
{
    if (strcmp(f->kind, "pause") == 0) {
        add_change(r, time_ns, CHANGE_RESUME, members);
    } else if (fault_ends_process(f->kind)) {
        add_change(r, time_ns, CHANGE_START, members);
    }
}

static void add_beginning(struct report *r, const struct fault_row *f)
{
    if (strcmp(f->kind, "pause") == 0) {
        add_change(r, f->from_ns, CHANGE_PAUSE, f->target);
    } else if (strcmp(f->kind, "start") == 0) {
        add_change(r, f->from_ns, CHANGE_START, f->target);
    }
}

/* A fault can end at different times for its members. Of the changes of one moment, those of
 * earlier faults come first. */
static void read_fault_ends(struct reading *g)
{
    struct report *r = g->r;
    size_t begun = 0;
    begin(g, "SELECT value ->> 0, value ->> 1, value ->> 2 FROM artifact, "
             "json_each(iif(json_valid(text), text, '[]')) "
             "WHERE run = ? AND name = 'fault-ends' AND type = 'array' ORDER BY 1");
    while (next(g)) {
        const uint64_t n = (uint64_t)number(g, 0);
        for (; begun < n && begun < r->faults.count; begun++) {
            add_beginning(r, &r->faults.items[begun]);
        }
        if (n >= 1 && n <= r->faults.count) {
            struct fault_row *f = &r->faults.items[n - 1];
            const int64_t end_ns = when(g, 2);
            add_end(r, f, text(g, 1), end_ns);
            f->is_open = f->is_open && end_ns != NEVER_NS; /* its end is not known */
        }
    }
    for (; begun < r->faults.count; begun++) {
        add_beginning(r, &r->faults.items[begun]);
    }
}

static void read_faults(struct reading *g)
{
    begin(g, "SELECT label, kind, target, from_ns, to_ns FROM fault WHERE run = ? ORDER BY n");
    while (next(g)) {
        struct fault_row f = {text(g, 0), text(g, 1), text(g, 2), when(g, 3),
                              when(g, 4), NULL,       false};
        f.is_open =
            f.to_ns == NEVER_NS && strcmp(f.kind, "start") != 0 && strcmp(f.kind, "settle") != 0;
        *ARRAY_PUSH(g->r->mem, g->r->faults) = f;
    }
    read_fault_ends(g);
}

static void read_fault_titles(struct reading *g)
{
    begin(g, "SELECT text FROM artifact WHERE run = ? AND name = 'fault-titles'");
    while (next(g)) {
        struct slice rest = slice_str(text(g, 0));
        for (size_t i = 0; i < g->r->faults.count; i++) {
            struct slice line = slice_cut(&rest, '\n');
            g->r->faults.items[i].title = line.len > 0 ? text_copy_slice(g->r->mem, line) : NULL;
        }
    }
}

static void read_recoveries(struct reading *g)
{
    begin(g, "SELECT value FROM artifact, json_each(iif(json_valid(text), text, '[]')) "
             "WHERE run = ? AND name = 'recoveries'");
    while (next(g)) {
        add_change(g->r, when(g, 0), CHANGE_RECOVERY, "");
    }
}

static void read_holds(struct reading *g)
{
    begin(g, "SELECT client, what, from_ns, to_ns FROM hold WHERE run = ? "
             "ORDER BY what = 'lease', what, client, from_ns");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->holds) =
            (struct hold_row){text(g, 0), text(g, 1), clock_of(g, 2), when(g, 3)};
    }
}

static void read_violations(struct reading *g)
{
    begin(g, "SELECT time_ns, checker, rule, place, text, checker IN (SELECT fingerprint FROM "
             "failure WHERE run = ?1 AND verdict IN " UNDECIDED_VERDICTS "), culprit NOT NULL, "
             "coalesce(from_ns, time_ns), coalesce(to_ns, time_ns) "
             "FROM violation LEFT JOIN origin USING (run, n) WHERE run = ?1 ORDER BY n");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->violations) = (struct violation_row){
            clock_of(g, 0),    text(g, 1),
            text(g, 2),        text(g, 3),
            text(g, 4),        number(g, 5) != 0 || verdict_is_undecided(g->r->sum.verdict),
            number(g, 6) != 0, clock_of(g, 7),
            clock_of(g, 8)};
    }
}

const struct violation_row *report_worst_violation(const struct report *r)
{
    for (size_t i = 0; i < r->violations.count; i++) {
        if (strcmp(r->violations.items[i].text, r->sum.reason) == 0) {
            return &r->violations.items[i];
        }
    }
    return NULL;
}

static void read_changes(struct reading *g)
{
    begin(g, "SELECT time_ns, member, role, term FROM role WHERE run = ? ORDER BY time_ns, rowid");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->changes) = (struct change){.time_ns = clock_of(g, 0),
                                                                .kind = CHANGE_ROLE,
                                                                .member = text(g, 1),
                                                                .role = text(g, 2),
                                                                .term = number(g, 3)};
    }
    begin(g, "SELECT time_ns, log_index, voters, learners, quorum FROM config WHERE run = ? "
             "ORDER BY time_ns, rowid");
    while (next(g)) {
        *ARRAY_PUSH(g->r->mem, g->r->changes) = (struct change){.time_ns = clock_of(g, 0),
                                                                .kind = CHANGE_CONFIG,
                                                                .log_index = number(g, 1),
                                                                .voters = text(g, 2),
                                                                .learners = text(g, 3),
                                                                .quorum = number(g, 4)};
    }
}

static struct band *band_of(struct report *r, const char *service, const char *source)
{
    for (size_t i = 0; i < r->bands.count; i++) {
        struct band *b = &r->bands.items[i];
        if (strcmp(b->service, service) == 0 && strcmp(b->source, source) == 0) {
            return b;
        }
    }
    struct band *band = ARRAY_PUSH(r->mem, r->bands);
    band->service = service;
    band->source = source;
    return band;
}

static const char *service_of(const char *kind)
{
    static const char *const pairs[][2] = {{"put", "writes"},
                                           {"get", "linearizable-reads"},
                                           {"get-serializable", "serializable-reads"}};
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        if (strcmp(kind, pairs[i][0]) == 0) {
            return pairs[i][1];
        }
    }
    return "";
}

/* Marks observed intervals as "late" if their request succeeded, but was answered only after the
 * next request had begun. */
static void read_late(struct reading *g)
{
    size_t at = 0;
    begin(g, "SELECT kind, call_ns, return_ns FROM op WHERE run = ? AND client <> 'ctl' AND "
             "outcome = 'ok' AND return_ns > call_ns ORDER BY kind, call_ns");
    struct band *band = NULL;
    const char *service = NULL;
    while (next(g)) {
        const char *s = service_of((const char *)sqlite3_column_text(g->query, 0));
        if (s != service) {
            service = s;
            at = 0;
            band = NULL;
            for (size_t i = 0; i < g->r->bands.count; i++) {
                struct band *b = &g->r->bands.items[i];
                bool same = strcmp(b->service, s) == 0 && strcmp(b->source, "observed") == 0;
                band = same ? b : band;
            }
        }
        while (band != NULL && at < band->spans.count &&
               band->spans.items[at].from_ns < clock_of(g, 1)) {
            at++;
        }
        if (band != NULL && at < band->spans.count &&
            band->spans.items[at].from_ns == clock_of(g, 1) &&
            band->spans.items[at].to_ns <= clock_of(g, 2)) {
            band->spans.items[at].state = "late";
        }
    }
}

/* Joins adjacent spans with the same state. */
static void join_spans(struct band *band)
{
    size_t kept = 0;
    for (size_t i = 0; i < band->spans.count; i++) {
        const struct band_span span = band->spans.items[i];
        struct band_span *last = kept > 0 ? &band->spans.items[kept - 1] : NULL;
        if (last != NULL && last->to_ns == span.from_ns && strcmp(last->state, span.state) == 0) {
            last->to_ns = span.to_ns;
        } else {
            band->spans.items[kept++] = span;
        }
    }
    band->spans.count = kept;
}

static void read_bands(struct reading *g)
{
    begin(g, "SELECT service, source, from_ns, to_ns, state FROM availability WHERE run = ? "
             "AND source IN ('predicted', 'observed') ORDER BY from_ns, rowid");
    while (next(g)) {
        struct band *band = band_of(g->r, text(g, 0), text(g, 1));
        struct band_span span = {clock_of(g, 2), clock_of(g, 3), text(g, 4), NULL};
        if (span.to_ns > span.from_ns) {
            *ARRAY_PUSH(g->r->mem, band->spans) = span;
        }
    }
    read_late(g);
    for (size_t i = 0; i < g->r->bands.count; i++) {
        join_spans(&g->r->bands.items[i]);
    }
    if (g->err == 0) {
        electing_read(g->file, g->r);
    }
}

/* The recovery begins later than the scenario ends if the run has waited for open requests. */
static void find_boundaries(struct report *r, int64_t end_ns)
{
    const bool is_cut =
        strcmp(r->sum.verdict, "stopped") == 0 || strcmp(r->sum.verdict, "unfinished") == 0;
    if (end_ns > 0 && !is_cut) {
        *ARRAY_PUSH(r->mem, r->boundaries) = (struct boundary){end_ns, "the scenario ends"};
    }
    ARRAY_EACH (f, r->faults) {
        if (strcmp(f->kind, "settle") == 0 && f->from_ns != NEVER_NS) {
            *ARRAY_PUSH(r->mem, r->boundaries) =
                (struct boundary){f->from_ns, "Quorate's recovery begins"};
            return;
        }
    }
}

/* Sets the time range of the figure: the timeline of the scenario, or the warm-up before it if the
 * run ended in the warm-up. */
static void find_window(struct report *r)
{
    int64_t first = INT64_MAX;
    int64_t last = INT64_MIN;
    r->from_ns = 0;
    r->to_ns = 0;
    for (size_t i = 0; i < r->bands.count; i++) {
        for (size_t k = 0; k < r->bands.items[i].spans.count; k++) {
            int64_t to_ns = r->bands.items[i].spans.items[k].to_ns;
            r->to_ns = to_ns > r->to_ns ? to_ns : r->to_ns;
        }
    }
    find_boundaries(r, r->to_ns);
    for (size_t i = 0; i < r->changes.count; i++) {
        int64_t at = r->changes.items[i].time_ns;
        first = at < first ? at : first;
        last = at > last ? at : last;
    }
    for (size_t i = 0; i < r->violations.count; i++) {
        int64_t at = r->violations.items[i].to_ns;
        const struct slice name = slice_str(r->violations.items[i].checker);
        if (at > r->to_ns && (slice_starts_with(name, "application/holds/") ||
                              slice_starts_with(name, "application/canary/"))) {
            at += at / 8; /* to show that the loss lasts */
        }
        r->from_ns = at < 0 && first < 0 ? first : r->from_ns;
        r->to_ns = at > r->to_ns ? at : r->to_ns;
    }
    if (r->to_ns <= r->from_ns) {
        r->from_ns = first < r->from_ns ? first : r->from_ns;
        r->to_ns = last > r->from_ns ? last : r->from_ns + SEC_NS;
    }
}

static const char *file_name(struct mem *mem, const char *id)
{
    struct buf out;
    buf_init(&out, mem);
    for (size_t i = 0; id[i] != '\0' && out.len < 200; i++) {
        char c = id[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                     c == '_' || (i > 0 && (c == '-' || c == '.'));
        buf_add_u8(&out, plain ? (uint8_t)c : i > 0 ? '-' : '_');
    }
    return out.len > 0 ? buf_cstr(&out) : "run";
}

int report_load_summary(struct report_file *file, int64_t run, struct report **out, struct buf *why)
{
    struct report *r = mem_zalloc(file->mem, 1, sizeof(*r));
    struct reading g = {.r = r, .file = file};
    *out = NULL;
    r->mem = file->mem;
    r->number = run;
    if (!read_summary(&g) && g.err == 0) {
        buf_printf(why, "%s: there is no run %lld", file->path, (long long)run);
        return ERR_NOT_FOUND;
    }
    if (g.err == 0) {
        read_command(&g);
        read_violations(&g);
    }
    if (g.err != 0) {
        buf_printf(why, "%s: %s", file->path, sqlite3_errmsg(file->db));
        return g.err;
    }
    outcome_read(file, r);
    figure_list_write(file, r);
    bugs_read(file, r);
    conclusion_read(file, r, NULL);
    buf_init(&r->runbook_table, r->mem);
    runbook_tables_write(file, run, &r->runbook_table);
    *out = r;
    return 0;
}

int report_load(struct report_file *file, int64_t run, struct report **out, struct buf *why)
{
    struct report *r = NULL;
    int err = report_load_summary(file, run, &r, why);
    struct reading g = {.r = r, .file = file};
    *out = NULL;
    if (err != 0) {
        return err;
    }
    read_steps(&g);
    read_ops(&g);
    read_faults(&g);
    read_fault_titles(&g);
    read_recoveries(&g);
    read_holds(&g);
    read_changes(&g);
    read_bands(&g);
    if (g.err != 0) {
        buf_printf(why, "%s: %s", file->path, sqlite3_errmsg(file->db));
        return g.err;
    }
    find_window(r);
    instances_read(file, r);
    if (r->changes.count == 0 && r->instances.count == 0) {
        buf_printf(why,
                   "%s: only the summary of this run is stored; run it again with --db: %s; stored "
                   "in full are",
                   file->path, r->sum.command);
        pick_list(file, NULL, true, why);
        return ERR_NOT_FOUND;
    }
    r->name = file_name(r->mem, r->sum.id);
    lanes_make(r);
    calls_read(file, r);
    close_up_write(file, r);
    if (clients_read(file, r) != 0 || latency_draw(file, r) != 0) {
        buf_printf(why, "%s: %s", file->path, sqlite3_errmsg(file->db));
        return ERR_FORMAT;
    }
    *out = r;
    return 0;
}

const char *report_id(const struct report *report)
{
    struct buf out;
    buf_init(&out, report->mem);
    text_field(&out, report->sum.id);
    return buf_cstr(&out);
}

const char *report_name(const struct report *report)
{
    return report->name;
}
