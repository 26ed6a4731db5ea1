#define _DEFAULT_SOURCE
#include "resultdb/read.h"

#include <sys/stat.h>

#include "base/mem.h"
#include "base/text.h"
#include "impl.h"
#include "resultdb/added_flags.h"
#include "resultdb/causes.h"
#include "scenario/printed_command.h"

#define LISTED_MAX 20
/* A condition that the index of IDs can answer. 1114111 is the last character of Unicode. */
#define ID_BEGINS(start) "id BETWEEN " start " AND " start " || char(1114111)"
#define KNOB(name)       "CASE WHEN json_valid(knobs) THEN json_extract(knobs, '$." name "') END"

/* The private copy that was made last, or the file of resultdb_keep_open. A command reads a run in
 * many calls, and would otherwise copy and migrate the file for each of them. */
static struct {
    sqlite3 *db;
    struct stat original;
    bool keeps_any;
} last_opened;

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static int open_file(const char *path, sqlite3 **db, struct buf *why)
{
    struct stat status = {0};
    if (stat(path, &status) == 0 && last_opened.db != NULL &&
        is_unchanged(&status, &last_opened.original)) {
        *db = last_opened.db;
        return 0;
    }
    const int err = resultdb_open_read_only(path, db, why);
    if (err == 0 && (last_opened.keeps_any || resultdb_is_copy(*db))) {
        sqlite3_close(last_opened.db);
        last_opened.db = *db;
        last_opened.original = status;
    }
    return err;
}

static void close_file(sqlite3 *db)
{
    if (db != last_opened.db) {
        sqlite3_close(db);
    }
}

void resultdb_keep_open(bool keeps)
{
    last_opened.keeps_any = keeps;
    if (!keeps && last_opened.db != NULL && !resultdb_is_copy(last_opened.db)) {
        sqlite3_close(last_opened.db);
        last_opened.db = NULL;
    }
}

/* Lists the runs whose IDs begin with `start`, first those that are stored whole: the others cannot
 * be repeated from the file. */
static void list_runs(sqlite3 *db, const char *start, struct buf *why)
{
    static const char sql[] =
        "SELECT run, id, verdict FROM run WHERE substr(id, 1, length(?1)) = ?1 "
        "ORDER BY length(coalesce(text, '')) = 0, run";
    sqlite3_stmt *query = NULL;
    int count = 0;
    if (sqlite3_prepare_v2(db, sql, -1, &query, NULL) != SQLITE_OK) {
        return;
    }
    sqlite3_bind_text(query, 1, start, -1, SQLITE_STATIC);
    while (sqlite3_step(query) == SQLITE_ROW && count < LISTED_MAX) {
        struct slice id = resultdb_column_slice(query, 1);
        struct slice verdict = resultdb_column_slice(query, 2);
        buf_printf(why, "\n  %lld  %.*s  %.*s", (long long)sqlite3_column_int64(query, 0),
                   (int)id.len, (const char *)id.ptr, (int)verdict.len, (const char *)verdict.ptr);
        count++;
    }
    buf_add_str(why, count == LISTED_MAX ? "\n  ..." : "");
    sqlite3_finalize(query);
}

static void read_run(sqlite3_stmt *query, struct mem *mem, struct resultdb_run *run)
{
    run->number = sqlite3_column_int64(query, 0);
    run->id = resultdb_column_copy(query, 1, mem);
    run->scenario = resultdb_column_copy(query, 2, mem);
    run->seed = (uint64_t)sqlite3_column_int64(query, 3);
    run->build = resultdb_column_copy(query, 4, mem);
    run->path = resultdb_column_copy(query, 5, mem);
    run->text = slice_of(resultdb_column_copy(query, 6, mem), resultdb_column_slice(query, 6).len);
    run->verdict = resultdb_column_copy(query, 7, mem);
    run->trace_hash = resultdb_column_copy(query, 8, mem);
    run->until_ns = sqlite3_column_type(query, 9) == SQLITE_INTEGER ? sqlite3_column_int64(query, 9)
                                                                    : INT64_MAX;
    run->events = (uint64_t)sqlite3_column_int64(query, 10);
    run->ran = (uint64_t)sqlite3_column_int64(query, 11);
    run->server = resultdb_column_copy(query, 12, mem);
    run->checksums = resultdb_column_copy(query, 13, mem);
    run->program_files = resultdb_column_copy(query, 14, mem);
    run->fingerprint = resultdb_column_copy(query, 15, mem);
}

/* Executes a query with one parameter. Sets *number to the first run. Returns ERR_NOT_FOUND if
 * there is none, ERR_EXISTS if there are several. */
static int ask(sqlite3 *db, const char *sql, const char *wanted, int64_t *number)
{
    sqlite3_stmt *query = NULL;
    int err = ERR_IO;
    if (sqlite3_prepare_v2(db, sql, -1, &query, NULL) == SQLITE_OK &&
        sqlite3_bind_text(query, 1, wanted, -1, SQLITE_STATIC) == SQLITE_OK) {
        int step = sqlite3_step(query);
        if (step == SQLITE_ROW) {
            *number = sqlite3_column_int64(query, 0);
            step = sqlite3_step(query);
            err = step == SQLITE_ROW ? ERR_EXISTS : step == SQLITE_DONE ? 0 : ERR_IO;
        } else if (step == SQLITE_DONE) {
            err = ERR_NOT_FOUND;
        }
    }
    sqlite3_finalize(query);
    return err;
}

int resultdb_pick(sqlite3 *db, const char *wanted, int64_t *number)
{
    static const char *const ways[] = {
        "SELECT run FROM run WHERE id = ?1",
        "SELECT run FROM run WHERE run = CAST(?1 AS INTEGER) AND CAST(run AS TEXT) = ?1",
        "SELECT run FROM run WHERE " ID_BEGINS("?1 || '/'") " OR " ID_BEGINS("?1 || '@'"),
        "SELECT run FROM run WHERE " ID_BEGINS("?1")};
    int err = ERR_NOT_FOUND;
    for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]) && err == ERR_NOT_FOUND; i++) {
        err = ask(db, ways[i], wanted, number);
    }
    return err;
}

/* Joins an expression over the fields of all further programs. */
#define FIELD(name) "json_extract(p.value, '$." name "')"
#define PROGRAMS(expression, separator) \
    "(SELECT group_concat(" expression ", " separator ") FROM json_each(" KNOB("programs") ") p)"

/* Reads the row of the run that `id` names. */
static int find_run(sqlite3 *db, const char *id, struct mem *mem, struct resultdb_run *run,
                    struct buf *why)
{
    /* clang-format off */
    static const char sql[] =
        "SELECT run, id, scenario, seed, build, path, text, verdict, trace_hash, " KNOB("until_ns")
        ", (SELECT count(*) FROM event WHERE event.run = run.run), events"
        ", " KNOB("server") ", " KNOB("checksums")
        ", " PROGRAMS(FIELD("name") " || '=' || " FIELD("server") " || '=' || " FIELD("checksums"),
                      "char(10)")
        ", fingerprint, " KNOB("text_checksum") " FROM run WHERE run = ?1";
    /* clang-format on */
    const char *wanted = id != NULL ? id : "";
    sqlite3_stmt *query = NULL;
    int64_t number = 0;
    int err = resultdb_pick(db, wanted, &number);
    if (err == ERR_NOT_FOUND) {
        buf_printf(why, "no run \"%s\"; there are:", wanted);
        list_runs(db, "", why);
    } else if (err == ERR_EXISTS) {
        buf_printf(why, "%s more than one run; which of these?",
                   id != NULL ? "that is the beginning of" : "there is");
        list_runs(db, wanted, why);
    } else if (err != 0 || sqlite3_prepare_v2(db, sql, -1, &query, NULL) != SQLITE_OK ||
               sqlite3_bind_int64(query, 1, number) != SQLITE_OK ||
               sqlite3_step(query) != SQLITE_ROW) {
        buf_add_str(why, sqlite3_errmsg(db));
        err = ERR_IO;
    } else {
        read_run(query, mem, run);
        run->text_checksum = resultdb_column_copy(query, sqlite3_column_count(query) - 1, mem);
        run->changed_libraries = resultdb_libraries_changed(db, number, mem);
        run->architecture = resultdb_architecture(db, number, mem);
        run->inputs = resultdb_read_inputs(db, number, mem);
    }
    sqlite3_finalize(query);
    return err;
}

int resultdb_read_run(const char *path, const char *id, struct mem *mem, struct resultdb_run *run,
                      struct buf *why)
{
    sqlite3 *db = NULL;
    *run = (struct resultdb_run){.number = 0};
    int err = open_file(path, &db, why);
    if (err == 0) {
        buf_printf(why, "%s: ", path);
        err = find_run(db, id, mem, run, why);
    }
    close_file(db);
    return err;
}

struct resultdb_trace {
    struct mem *mem;
    sqlite3 *db;
    sqlite3_stmt *all;
    sqlite3_stmt *of_event;
    int err;
};

#define LINES "SELECT time_ns, n, cause, node, kind, text FROM event WHERE "
#define ROW_AT_END(direction)                                                                      \
    "(SELECT rowid FROM event WHERE run = ?1 ORDER BY n " direction ", rowid " direction " LIMIT " \
    "1)"

struct resultdb_trace *resultdb_trace_open(const char *path, const struct resultdb_run *run,
                                           struct mem *mem)
{
    /* The lines of a run are adjacent. With the index, SQLite would look up each, and sort them. */
    /* clang-format off */
    static const char all[] =
        LINES "rowid BETWEEN " ROW_AT_END("ASC") " AND " ROW_AT_END("DESC")
        " AND (?2 IS NULL OR instr(?2, kind) OR time_ns > ?3) AND +run = ?1 ORDER BY rowid";
    /* clang-format on */
    static const char of_event[] = LINES "run = ?1 AND n = ?2 ORDER BY rowid";
    struct resultdb_trace *trace = mem_zalloc(mem, 1, sizeof(*trace));
    struct buf why = {.mem = mem};
    trace->mem = mem;
    if (open_file(path, &trace->db, &why) != 0 ||
        sqlite3_prepare_v2(trace->db, all, -1, &trace->all, NULL) != SQLITE_OK ||
        sqlite3_prepare_v2(trace->db, of_event, -1, &trace->of_event, NULL) != SQLITE_OK ||
        sqlite3_bind_int64(trace->all, 1, run->number) != SQLITE_OK ||
        sqlite3_bind_int64(trace->of_event, 1, run->number) != SQLITE_OK) {
        trace->err = ERR_IO;
    }
    buf_fini(&why);
    return trace;
}

static void pass_lines(struct resultdb_trace *trace, sqlite3_stmt *query, int64_t until_ns,
                       resultdb_line_fn *take, void *ctx)
{
    int step = SQLITE_DONE;
    while (trace->err == 0 && (step = sqlite3_step(query)) == SQLITE_ROW) {
        const struct resultdb_line line = {.time_ns = sqlite3_column_int64(query, 0),
                                           .event = column_u64(query, 1),
                                           .cause = column_u64(query, 2),
                                           .node = resultdb_column_text(query, 3),
                                           .kind = resultdb_column_text(query, 4),
                                           .text = resultdb_column_text(query, 5)};
        if (line.time_ns > until_ns) {
            break;
        }
        take(ctx, &line);
    }
    if (step != SQLITE_ROW && step != SQLITE_DONE) {
        trace->err = ERR_IO;
    }
    sqlite3_reset(query);
}

void resultdb_trace_until(struct resultdb_trace *trace, int64_t until_ns, const char *kinds,
                          resultdb_line_fn *take, void *ctx)
{
    if (trace->err == 0) {
        sqlite3_bind_text(trace->all, 2, kinds, -1, SQLITE_STATIC);
        sqlite3_bind_int64(trace->all, 3, until_ns);
        pass_lines(trace, trace->all, until_ns, take, ctx);
    }
}

void resultdb_trace_of_event(struct resultdb_trace *trace, uint64_t event, resultdb_line_fn *take,
                             void *ctx)
{
    if (trace->err == 0) {
        sqlite3_bind_int64(trace->of_event, 2, (int64_t)event);
        pass_lines(trace, trace->of_event, INT64_MAX, take, ctx);
    }
}

int resultdb_trace_close(struct resultdb_trace *trace)
{
    const int err = trace->err;
    sqlite3_finalize(trace->all);
    sqlite3_finalize(trace->of_event);
    close_file(trace->db);
    mem_free(trace->mem, trace);
    return err;
}

struct copied_lines {
    struct mem *mem;
    struct resultdb_line *items;
    size_t count;
    size_t most;
};

static void copy_line(void *ctx, const struct resultdb_line *line)
{
    struct copied_lines *copies = ctx;
    if (copies->count < copies->most) {
        struct resultdb_line *copy = &copies->items[copies->count++];
        *copy = *line;
        copy->node = text_copy(copies->mem, line->node);
        copy->kind = text_copy(copies->mem, line->kind);
        copy->text = text_copy(copies->mem, line->text);
    }
}

int resultdb_read_lines(const char *path, const struct resultdb_run *run, struct mem *mem,
                        struct resultdb_line **lines, size_t *count)
{
    *lines = mem_zalloc(mem, run->events + 1, sizeof(**lines));
    struct copied_lines copies = {.mem = mem, .items = *lines, .most = run->events};
    struct resultdb_trace *trace = resultdb_trace_open(path, run, mem);
    resultdb_trace_until(trace, INT64_MAX, NULL, copy_line, &copies);
    *count = copies.count;
    return resultdb_trace_close(trace) == 0 && copies.count == run->events ? 0 : ERR_IO;
}

/* Returns the first text that the query finds for the run (?1) and the name (?2), or "". */
static const char *read_text(const char *path, const char *sql, const struct resultdb_run *run,
                             const char *name, struct mem *mem)
{
    struct buf why = {.mem = mem};
    const char *text = "";
    sqlite3 *db = NULL;
    sqlite3_stmt *query = NULL;
    if (open_file(path, &db, &why) == 0 &&
        sqlite3_prepare_v2(db, sql, -1, &query, NULL) == SQLITE_OK &&
        sqlite3_bind_int64(query, 1, run->number) == SQLITE_OK &&
        sqlite3_bind_text(query, 2, name, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_step(query) == SQLITE_ROW) {
        text = resultdb_column_copy(query, 0, mem);
    }
    sqlite3_finalize(query);
    close_file(db);
    buf_fini(&why);
    return text;
}

struct slice resultdb_read_artifact(const char *path, const struct resultdb_run *run,
                                    const char *name, struct mem *mem)
{
    static const char sql[] = "SELECT text FROM artifact WHERE run = ?1 AND name = ?2";
    return slice_str(read_text(path, sql, run, name, mem));
}

const char *resultdb_read_cause(const char *path, const struct resultdb_run *run,
                                const char *identifier, struct mem *mem)
{
    static const char sql[] =
        "SELECT sentence FROM cause JOIN run USING (scenario, seed, trace_hash) WHERE run = ?1 AND "
        "identifier = ?2 AND answer != 'unknown' AND sentence NOT LIKE '" RESULTDB_NONE_INJECTED
        "%' ORDER BY cause.rowid DESC";
    return read_text(path, sql, run, identifier, mem);
}

struct added_flags resultdb_added_flags_of_run(const char *path, int64_t run, struct mem *mem)
{
    struct added_flags set = {0};
    struct buf why = {.mem = mem};
    sqlite3 *db = NULL;
    if (open_file(path, &db, &why) == 0) {
        set = resultdb_read_added_flags(db, run);
    }
    close_file(db);
    buf_fini(&why);
    return set;
}

void resultdb_run_command(const char *path, const char *scenario, uint64_t seed,
                          const struct run_inputs *inputs, const char *verdict, struct buf *out)
{
    /* The file may state another platform, and a summary of a run does not have its text. */
    struct run_inputs explicit = *inputs;
    explicit.on = inputs->on != NULL ? inputs->on : platform_names[ON_BUILT_IN];
    /* A case is stored as SCENARIO.CASE, and --case takes that name, too. */
    const struct printed_command command = {
        .verb = "run",
        .scenario = path,
        .seed = &seed,
        .case_name = strchr(scenario, '.') != NULL ? scenario : NULL,
        .options = strcmp(verdict, "nondeterministic") == 0 ? " --twice" : NULL,
        .inputs = &explicit};
    printed_command_write(&command, out);
}
